/**
 * The names of remote objects, and tracking of the buckets that their data came from. A tier's bucket can have
 * transition rules of its own. If those rules led back to a bucket that the data has already left, the data would
 * circulate forever. The buckets that it has left are its origins, each identified by its `bucketHash`.
 */
import { findName } from '../../../shared/format/index.js';
import { xxh3 } from '../../../shared/hash/index.js';
import type { ObjectInfo } from '../types.js';

const ORIGINS_HEADER = 'x-amz-meta-mts-tier-origins';
/** The longest chain of tiers. */
const ORIGINS_MAX = 4;
const REMOTE_NAME = /(?:^|\/)([0-9a-f]{1,16})\/([0-9a-f]{2})\/([0-9a-f]{2})\/\2\3[0-9a-f-]{32}$/;

export function bucketHash(deploymentId: string, bucket: string): string {
  return xxh3(Buffer.from(`${deploymentId}/${bucket}`)).toString(16);
}

/** MinIO's scheme: `HASH/50/31/50316f25-...`. */
export function remoteName(hash: string, uuid: string): string {
  return `${hash}/${uuid.slice(0, 2)}/${uuid.slice(2, 4)}/${uuid}`;
}

/**
 * The metadata that lists an object's origins, to be sent with its transition out of the bucket with this `hash`.
 * Undefined if the object must not be transitioned: it has left this bucket before, or has ORIGINS_MAX origins.
 */
export function originMetadata({ key, metaUser }: ObjectInfo, hash: string): Record<string, string> | undefined {
  if (!REMOTE_NAME.test(key)) return {};
  // Also take origins from the key and from `x-amz-meta-name`, because MinIO does not pass the list of origins on.
  // MinIO stores only the object's previous key, in `x-amz-meta-name`.
  const named = [key, findName(metaUser, 'x-amz-meta-name') ?? ''].flatMap((name) => REMOTE_NAME.exec(name)?.[1] ?? []);
  const origins = new Set([...named, ...(findName(metaUser, ORIGINS_HEADER)?.match(/[0-9a-f]{1,16}/g) ?? [])]);
  return origins.has(hash) || origins.size >= ORIGINS_MAX ? undefined : { [ORIGINS_HEADER]: [...origins].join(',') };
}
