/** Commands that are killed, and commands that run at the same time. */
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { copies, hasRemoteTarget, isLarge, type Fault, type Operation } from '../case.js';
import { contentOf, TO } from '../model.js';
import type { Scene } from '../scene.js';
import { Directory, MIB } from '../stores.js';
import { change } from './changes.js';
import { midway } from './moments.js';

/**
 * A command prefix that gives each command its own PID namespace, so that all have the same process ID, as in
 * containers.
 */
const CONTAINER = ['unshare', '--pid', '--fork', '--kill-child'];
/** A second command may wait for the first, which therefore continues after this time. */
const RIVAL_WAIT_MS = 5000;

const writes = (operation: Operation): boolean => copies(operation) || operation.command === 'pipe';
const writesFiles = (operation: Operation): boolean => copies(operation) && !hasRemoteTarget(operation);
const resumes = (operation: Operation): boolean =>
  copies(operation) && !['server-copy', 'local'].includes(operation.route);

function killed(
  signal: NodeJS.Signals,
  sequel: string,
  sizes: Fault['sizes'],
  repair?: (scene: Scene) => void | Promise<void>,
): Fault {
  return {
    name: `${signal}${sequel}`,
    sizes,
    // An object without a digest shows whether the resumed ranges themselves are right.
    options: ({ command, route }, random) => ({
      ...(command === 'mirror' && { hasOldTarget: true }),
      layout: route === 'relay' ? 'equal-parts' : random.pick(['equal-parts', 'encrypted', 'unequal-parts']),
    }),
    mustSucceed: false,
    arm: (scene) => {
      const { spec } = scene;
      scene.mayResume = signal === 'SIGKILL' || (isLarge(spec) && spec.command !== 'pipe');
      // Another run of `pipe` has other input, and cannot tell an abandoned upload from one in progress.
      if (signal === 'SIGKILL' && spec.command === 'pipe') scene.exempt.add('open uploads');
      scene.repair = () => repair?.(scene);
      const kill = async (): Promise<void> => {
        scene.cli.signal(signal);
        scene.cli.signal('SIGCONT');
        await scene.cli.ended;
      };
      midway(scene, kill, 'cut');
    },
  };
}

/** Zeroes the start and the end of large temporary files, as a power failure can. */
function damageTemporaryFiles(scene: Scene): void {
  const { target, subjects } = scene;
  if (!(target instanceof Directory)) return;
  scene.exempt.add('first repetition');
  for (const name of target.names().filter((each) => !subjects.some((subject) => subject.target === each))) {
    const content = fs.readFileSync(target.argument(name));
    if (content.length > MIB)
      fs.writeFileSync(target.argument(name), content.fill(0, 0, 9).fill(0, content.length - 9));
  }
}

/** While the command is halfway, `cp` writes other content to the same name, or to another in the same directory. */
function rival(place: 'the same target' | 'the same directory', isInContainer: boolean, sizes: Fault['sizes']): Fault {
  return {
    name: `a second command${isInContainer ? ' in another container' : ''} writes to ${place}`,
    sizes: (operation) => operation.command !== 'mirror' && sizes(operation),
    options: () => ({ isRecursive: false }),
    mustSucceed: place === 'the same directory',
    arm: async (scene) => {
      const { spec, largest, source, target, bystanders, problems } = scene;
      const content = contentOf(spec, largest.latest!.length, scene.random);
      const name = place === 'the same target' ? largest.target : `${TO}/neighbor`;
      bystanders.source.set('rival', content);
      await source.put('rival', content, spec.layout);
      if (isInContainer) scene.launch = { wrapper: CONTAINER };
      const launch = isInContainer ? { wrapper: CONTAINER, env: { HOME: join(scene.root, 'other-home') } } : {};
      midway(scene, async () => {
        if (place === 'the same target') largest.rival = content;
        else bystanders.target.set(name, content);
        const second = scene.start(['cp', source.argument('rival'), target.argument(name)], launch);
        void Promise.all([second.ended, scene.cli.ended]).then(() => {
          // One of two commands for the same target may give way to the other.
          if (second.status !== 0 && (place !== 'the same target' || scene.cli.status !== 0))
            problems.push('failure: the second command should have succeeded');
        });
        await Promise.race([second.ended, sleep(RIVAL_WAIT_MS, 0, { ref: false })]);
      });
    },
  };
}

export const PROCESS_FAULTS: readonly Fault[] = [
  {
    ...killed('SIGKILL', '', (operation) => writes(operation) && (resumes(operation) ? ['mixed', 'large'] : ['mixed'])),
    largeInCi: 'download',
  },
  {
    ...killed(
      'SIGINT',
      '',
      (operation) =>
        writes(operation) &&
        (operation.route === 'upload' || operation.route === 'download' ? ['mixed', 'large'] : ['mixed']),
    ),
    largeInCi: 'pipe',
    isMinor: true,
  },
  {
    ...killed(
      'SIGKILL',
      ', then a rewrite of the source',
      (operation) => resumes(operation) && ['large'],
      (scene) => change(scene, scene.largest, 'rewrite'),
    ),
    largeInCi: 'download',
  },
  {
    ...killed(
      'SIGKILL',
      ', then damage to the temporary file',
      (operation) => resumes(operation) && writesFiles(operation) && ['large'],
      damageTemporaryFiles,
    ),
    largeInCi: 'download',
  },
  {
    ...rival('the same target', false, (operation) =>
      resumes(operation) && operation.route !== 'relay'
        ? ['medium', 'large']
        : writes(operation) && operation.route === 'local' && ['medium'],
    ),
    largeInCi: 'download',
  },
  {
    ...rival(
      'the same target',
      true,
      (operation) => writesFiles(operation) && (resumes(operation) ? ['medium', 'large'] : ['medium']),
    ),
    largeInCi: 'download',
  },
  rival('the same directory', true, (operation) => writesFiles(operation) && ['medium']),
  {
    name: 'the same command runs twice at once',
    largeInCi: 'download',
    sizes: (operation) => operation.command === 'cp' && ['upload', 'download'].includes(operation.route) && ['large'],
    mustSucceed: false,
    arm: (scene) => {
      midway(scene, async () => {
        const second = scene.start(scene.cli.launch.args.filter((word) => word !== '--insecure'));
        await Promise.race([second.ended, sleep(RIVAL_WAIT_MS, 0, { ref: false })]);
      });
    },
  },
  {
    name: 'the connections of a watch are cut',
    sizes: ({ command, route }) => command === 'watch' && route === 'download' && ['mixed'],
    mustSucceed: false,
    arm: (scene) => {
      // The first event is lost with its connection.
      scene.rules.push(
        ({ kind }) => kind === 'listen' && scene.isFirst(kind) && { responseBody: { at: () => 50, damage: 'cut' } },
      );
    },
  },
];
