/** Full disks, unreadable sources and slow readers. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { WITHOUT_ROOT_FILE_ACCESS } from '../../servers/server-process.js';
import { copies, hasRemoteSource, hasRemoteTarget, prints, type Fault } from '../case.js';
import { excerptOf } from '../command-line.js';
import type { Scene } from '../scene.js';
import { Directory } from '../stores.js';

const PAGE_BYTES = 4096;

function mountTmpfs(scene: Scene, path: string): void {
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1g', 'none', path]);
  scene.cleanups.push(() => void execFileSync('umount', ['--lazy', path]));
}

/** Leaves space for less than `neededBytes`: for a part of them, or for all but the last page. */
function limitSpace(scene: Scene, path: string, neededBytes: number): void {
  const { blocks, bfree } = fs.statfsSync(path);
  const pagesMax = Math.ceil(neededBytes / PAGE_BYTES) - 1;
  const pages = scene.random.chance(0.6) ? pagesMax : scene.random.between(0, pagesMax);
  execFileSync('mount', ['-o', `remount,size=${(blocks - bfree + pages) * PAGE_BYTES}`, path]);
  scene.hasStruck = true;
}

function redirectOutput(scene: Scene, path: string): void {
  const stdout = fs.openSync(path, 'w');
  scene.launch = { stdout };
  scene.cleanups.push(() => fs.closeSync(stdout));
}

function unreadable(what: 'directory' | 'file'): Fault {
  return {
    name: `a source ${what} is unreadable`,
    sizes: (operation) => copies(operation) && !hasRemoteSource(operation) && operation.command !== 'cp' && ['mixed'],
    isForEachCommand: what === 'directory',
    options: () => ({ isRecursive: true, isRemoving: true, hasOldTarget: true }),
    mustSucceed: false,
    arm: (scene) => {
      const file = scene.source.argument(scene.largest.source);
      const path = what === 'file' ? file : dirname(file);
      // A directory with mode 444 can be listed, but its entries cannot be examined.
      fs.chmodSync(path, what === 'file' ? 0 : scene.random.pick([0, 0o444]));
      scene.launch = { wrapper: WITHOUT_ROOT_FILE_ACCESS };
      scene.repair = () => fs.chmodSync(path, 0o755);
      scene.hasStruck = true;
    },
  };
}

export const DISK_FAULTS: readonly Fault[] = [
  {
    name: 'the disk fills',
    largeInCi: 'download',
    sizes: (operation) =>
      !hasRemoteTarget(operation) &&
      (copies(operation) ? ['tiny', 'medium', 'large'] : operation.command === 'pipe' && ['tiny', 'medium']),
    // `mirror --remove` could free a page first.
    options: () => ({ isRemoving: false }),
    mustSucceed: false,
    arm: async (scene) => {
      const { target } = scene;
      if (!(target instanceof Directory)) throw new Error('the target is not local');
      const files = await target.snapshot();
      mountTmpfs(scene, target.root);
      for (const [name, content] of files) {
        fs.mkdirSync(dirname(target.argument(name)), { recursive: true });
        fs.writeFileSync(target.argument(name), content);
      }
      limitSpace(scene, target.root, scene.largest.latest!.length);
      scene.mayResume = false;
      scene.repair = () => void execFileSync('mount', ['-o', 'remount,size=1g', target.root]);
    },
  },
  {
    name: 'the disk of standard output fills',
    sizes: (operation) => prints(operation) && (operation.command === 'cat' ? ['tiny', 'medium'] : ['medium']),
    mustSucceed: false,
    arm: (scene) => {
      const disk = join(scene.root, 'output');
      fs.mkdirSync(disk);
      mountTmpfs(scene, disk);
      // A size of zero would mean no limit.
      fs.writeFileSync(join(disk, 'filler'), 'x');
      limitSpace(scene, disk, excerptOf(scene).of(scene.largest.latest!).length);
      redirectOutput(scene, (scene.outputPath = join(disk, 'file')));
    },
  },
  {
    name: 'standard output is /dev/full',
    isMinor: true,
    sizes: (operation) => prints(operation) && operation.route === 'download' && ['tiny'],
    mustSucceed: false,
    arm: (scene) => {
      redirectOutput(scene, '/dev/full');
      scene.outputPath = '/dev/null';
      scene.hasStruck = true;
    },
  },
  {
    name: 'the reader of standard output pauses',
    isMinor: true,
    sizes: ({ command }) => command === 'cat' && ['medium'],
    mustSucceed: true,
    arm: (scene) => {
      scene.alongside = async () => {
        scene.cli.child.stdout!.pause();
        await sleep(1000);
        scene.cli.child.stdout!.resume();
        scene.hasStruck = true;
      };
    },
  },
  unreadable('directory'),
  unreadable('file'),
];
