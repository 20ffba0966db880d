/** Helpers for the tests of rescue: scrambling drives, saving their objects, and checking that they stay unchanged. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstatSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import {
  bucketsOf,
  copyBucket,
  folderSink,
  openRescue,
  type CopyResult,
  type Rescue,
} from '../../../src/cli/offline/rescue/index.js';
import { TransferTotals } from '../../../src/cli/operations/index.js';
import { MTS } from '../servers/server-process.js';
import { contentKeys } from '../fixtures/content-keys.js';

interface SaveOptions {
  readonly allVersions?: boolean;
  readonly isPartial?: boolean;
  readonly keys?: Parameters<typeof contentKeys>[0];
}

/** Saves all buckets into a folder. */
export async function saveAll(
  drives: readonly string[],
  folder: string,
  options: SaveOptions = {},
): Promise<CopyResult[]> {
  const rescue = await openRescue(drives);
  try {
    return await saveFrom(rescue, folder, options);
  } finally {
    await rescue.close();
  }
}

async function saveFrom(
  rescue: Rescue,
  folder: string,
  { allVersions = true, isPartial = false, keys = {} }: SaveOptions,
): Promise<CopyResult[]> {
  const sink = folderSink({ folder, withBucket: true, drives: rescue.drives.map(({ endpoint }) => endpoint) });
  const results: CopyResult[] = [];
  for (const bucket of await bucketsOf(rescue))
    for await (const result of copyBucket(rescue, bucket, {
      prefix: '',
      allVersions,
      isPartial,
      sink,
      progress: new TransferTotals(),
      keysFor: contentKeys(keys),
    }))
      results.push(result);
  return results;
}

export function sha256Of(path: string): string {
  return createHash('sha256').update(readFileSync(path)).digest('hex');
}

/** Every file and folder with its bytes and the times that a write would change. */
export function driveSnapshot(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const path = join(folder, name);
      const { mtimeMs, ctimeMs, size, mode } = lstatSync(path);
      return [name, mtimeMs, ctimeMs, size, mode, lstatSync(path).isFile() ? sha256Of(path) : ''].join(' ');
    });
}

/** Removes every format.json and gives the directories meaningless names. Returns the new paths, in no order. */
export function scrambleDrives(drives: readonly string[], seed: number): string[] {
  const random = randomOf(seed);
  return shuffled(
    drives.map((drive, i) => {
      rmSync(join(drive, '.minio.sys/format.json'), { force: true });
      const name = `${drive.slice(0, drive.lastIndexOf('/'))}/found-${random(1e9).toString(36)}-${i}`;
      renameSync(drive, name);
      return name;
    }),
    random,
  );
}

/**
 * Runs `rescue format` to create a new deployment from drives that lost their format.json, and renames the drives in
 * the order that the command found. Returns the server's drive arguments, one for each pool.
 */
export function restoreFormats(found: readonly string[], into: string): string[] {
  const output = execFileSync(process.execPath, [MTS, 'rescue', 'format', '--yes', '--json', ...found], {
    encoding: 'utf8',
  });
  const { isNewDeployment, pools } = JSON.parse(output) as {
    readonly isNewDeployment: boolean;
    readonly pools: readonly { readonly sets: readonly (readonly string[])[] }[];
  };
  expect(isNewDeployment).toBe(true);
  return pools.map(({ sets }, pool) => {
    const folder = join(into, `pool${pool}`);
    mkdirSync(folder);
    sets.flat().forEach((path, i) => renameSync(path, join(folder, `d${i + 1}`)));
    return join(folder, sets.flat().length === 1 ? 'd1' : `d{1...${sets.flat().length}}`);
  });
}

/** Numbers below a bound, the same for the same seed. */
export function randomOf(seed: number): (below: number) => number {
  let state = seed >>> 0;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

export function shuffled<T>(items: readonly T[], random: (below: number) => number): T[] {
  const rest = [...items];
  return items.flatMap(() => rest.splice(random(rest.length), 1));
}
