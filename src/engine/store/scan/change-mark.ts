/** Detects whether anything may have changed since the last scan cycle, without listing any objects. */
import { allSets, type Deployment } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';

export function isSingleNode(deployment: Deployment): boolean {
  return allSets(deployment).every(({ drives }) => drives.every((drive) => drive?.isLocal !== false));
}

/**
 * Returns a string to compare with an earlier result: if they differ, something has changed. A single node detects
 * writes by its own count of changes, and a cluster by the drives' free space. Changes made directly on a drive show in
 * the modification times of bucket directories.
 * @param changes the number of changes that this node has made
 */
export async function changeMark(deployment: Deployment, changes: () => number): Promise<string> {
  const drives = allSets(deployment).flatMap((set) =>
    set.drives.filter((drive): drive is Drive => drive?.state === 'online'),
  );
  const states = drives.map((drive) => drive.endpoint).join();
  const volumes = await Promise.all(drives.map((drive) => outcomeOf(drive.listVolumes())));
  const directories = volumes
    .map((list) => (list.ok ? list.value.reduce((newest, { modifiedMs = 0 }) => Math.max(newest, modifiedMs), 0) : ''))
    .join();
  if (isSingleNode(deployment)) return `${changes()} ${states} ${directories}`;
  const infos = await Promise.all(drives.map((drive) => outcomeOf(drive.info())));
  const space = infos.map((info) => (info.ok ? `${info.value.freeBytes}/${info.value.freeInodes}` : '')).join();
  return `${states} ${directories} ${space}`;
}
