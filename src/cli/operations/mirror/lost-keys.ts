/**
 * The keys whose current version an mts server has lost. The server's listing omits such a key, or shows the version
 * before the lost one. A mirror that trusted the listing would remove or overwrite what may be the last copy.
 */
import { groupBy } from '../../../shared/base/index.js';
import { childLocation, type RemoteLocation } from '../transfer/location.js';

export class LostKey extends Error {
  constructor() {
    super('The server has lost its current version. Restore it or accept the loss, as `mts cluster losses` shows.');
  }
}

/** The lost keys below a folder, in byte order. A lost folder object (`dir/`) is left out, because it held no data. */
export async function lostKeysBelow(folder: RemoteLocation, signal: AbortSignal): Promise<string[]> {
  const { s3, bucket, key } = childLocation(folder, '');
  return (await s3.lostKeys(bucket, key, signal)).filter((lost) => !lost.endsWith('/'));
}

/** Those of `names` that the server lists as lost. They are relative to `folder`, which may be a whole server. */
export async function lostAmong(
  folder: RemoteLocation,
  names: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const files = names.filter((name) => !name.endsWith('/') && childLocation(folder, name).key !== '');
  const found: string[] = [];
  for (const [bucket, ofBucket] of groupBy(files, (name) => childLocation(folder, name).bucket)) {
    const lost = new Set(await lostKeysBelow({ ...folder, bucket }, signal));
    found.push(...ofBucket.filter((name) => lost.has(childLocation(folder, name).key)));
  }
  return found;
}
