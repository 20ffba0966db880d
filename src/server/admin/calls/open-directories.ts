/** `mts/open-directories`: the directories through which any local user can read a drive's objects and secret keys. */
import type { Drive } from '../../../engine/drive/index.js';
import { orUndefined } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';

const NAMED_MAX = 5;

/**
 * For each drive, `count` is the number of directories that any local user can enter, and `names` lists up to
 * `NAMED_MAX` of them. A bucket appears in `names` only if the requester may list it. `unchecked` has the online drives
 * that returned an error.
 */
export async function listOpenDirectories(
  { statuses }: AdminContext,
  { permission }: AdminRequest,
): Promise<AdminResponse> {
  const online = statuses().flatMap(({ isOnline, drive }) => (isOnline && drive !== undefined ? [drive] : []));
  const results = await Promise.all(online.map((drive) => orUndefined(openVolumesOf(drive))));
  const drives: { endpoint: string; count: number; names: string[] }[] = [];
  const unchecked: string[] = [];
  for (const [index, { endpoint }] of online.entries()) {
    const volumes = results[index];
    if (volumes === undefined) unchecked.push(endpoint);
    else if (volumes.length > 0) {
      const names: string[] = [];
      for (const name of volumes.slice(0, NAMED_MAX))
        if (name === SYSTEM_VOLUME || (await permission.may('ListBucket', name, ''))) names.push(name);
      drives.push({ endpoint, count: volumes.length, names });
    }
  }
  return { json: { drives, unchecked } };
}

async function openVolumesOf(drive: Drive): Promise<string[]> {
  if ((await drive.info()).admitsOthers !== true) return [];
  const volumes = [await drive.statVolume(SYSTEM_VOLUME), ...(await drive.listVolumes())];
  return volumes.flatMap(({ name, admitsOthers }) => (admitsOthers === true ? name : []));
}
