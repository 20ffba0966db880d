/**
 * Each node keeps its queues of undelivered events as plain files on one of its drives. If that drive is
 * decommissioned, the node itself moves the files to another of its drives. Files that are still there when the
 * decommission ends belong to a node that is offline or is being retired. They are copied to a drive that stays, whose
 * node delivers the events after its next start.
 */
import { orUndefined } from '../../../shared/base/index.js';
import type { Pool } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { QUEUES_DIRECTORY } from '../repair/system-prefixes.js';

export const onlineDrives = (pools: readonly Pool[]): Drive[] =>
  pools.flatMap(({ sets }) => sets.flatMap(({ drives }) => drives.flatMap((d) => (d?.state === 'online' ? [d] : []))));

/** Throws what the drives throw. */
export async function copyQueueFiles(from: readonly Pool[], to: readonly Pool[]): Promise<void> {
  const targets = onlineDrives(to);
  for (const source of onlineDrives(from)) {
    const target = targets.find((drive) => hostOf(drive) === hostOf(source)) ?? targets[0];
    if (target !== undefined) await copyDirectory(source, target, QUEUES_DIRECTORY);
  }
}

async function copyDirectory(source: Drive, target: Drive, directory: string): Promise<void> {
  for (const name of (await orUndefined(source.listDir(SYSTEM_VOLUME, directory), 'file-not-found')) ?? []) {
    const path = `${directory}/${name.replace(/\/$/, '')}`;
    if (name.endsWith('/')) await copyDirectory(source, target, path);
    else {
      const bytes = await orUndefined(source.readFile(SYSTEM_VOLUME, path), 'file-not-found');
      if (bytes !== undefined) await target.writeFile(SYSTEM_VOLUME, path, bytes);
    }
  }
}

function hostOf({ endpoint }: Drive): string {
  return /^https?:\/\/([^/]+)/.exec(endpoint)?.[1] ?? '';
}
