/** The target bucket of a replicate job, on another server or on this one, and the versions that it has. */
import { isRejectionStatus, isStorageError, matchesWildcard } from '../../shared/base/index.js';
import { keyVersioning, lockOf, type VersionLock } from '../../shared/bucket/index.js';
import {
  compareFieldsOf,
  compareFieldsOfHead,
  INSPECTION_HEADERS,
  isS3Error,
  knownSize,
  knownTime,
  tagsOfHead,
  type CompareFields,
  type S3,
} from '../../shared/client/index.js';
import { clientEtag, clientSize, encryptionKind } from '../../engine/content/index.js';
import { nsToMs } from '../../shared/format/index.js';
import { loadTransfer } from '../replication/index.js';
import type { RemoteBucket } from './remote.js';
import type { BatchTools } from './types.js';

export interface Copy {
  readonly size: number;
  readonly fields: CompareFields;
  readonly lock: VersionLock;
  /** True if the copy has this modification time, to the precision with which the target reports times. */
  readonly hasTime: (modTimeNs: bigint) => boolean;
}

/**
 * The result of looking up a version in the target. `marker`: it is a delete marker. `unknown`: it cannot be inspected,
 * because the credentials may write but not read, or because it is an SSE-C object.
 */
export type Found = Copy | 'absent' | 'marker' | 'unknown';

export interface Target {
  /** The client through which the copies are written. */
  readonly s3: S3;
  readonly bucket: string;
  readonly acceptsChecksums: boolean;
  /** True if a write of the key adds a version. */
  isVersioned(key: string): Promise<boolean>;
  /** Looks up a version in the target, or the key's current version if `versionId` is undefined. */
  find(key: string, versionId: string | undefined): Promise<Found>;
}

const BY_STATUS: Readonly<Record<number, Found>> = { 404: 'absent', 405: 'marker' };

/** Throws BatchError. */
export async function remoteTarget(remote: RemoteBucket, signal: AbortSignal): Promise<Target> {
  const { s3, bucket } = remote;
  const { isVersioned, excludedPrefixes } = await remote.check();
  return {
    s3,
    bucket,
    acceptsChecksums: ['mts', 'minio', 'amazon'].includes(await s3.identify(signal)),
    // MinIO and mts do not version an object whose key ends with a slash.
    isVersioned: (key) =>
      Promise.resolve(
        isVersioned && !key.endsWith('/') && !excludedPrefixes.some((prefix) => matchesWildcard(`${prefix}*`, key)),
      ),
    async find(key, versionId) {
      try {
        const head = await s3.head(bucket, key, { versionId, headers: INSPECTION_HEADERS, signal });
        const tags = await tagsOfHead(s3, bucket, head, versionId).catch((error: unknown) => {
          if (!isS3Error(error) || !isRejectionStatus(error.status, error.code)) throw error;
          return '';
        });
        return {
          size: knownSize(head),
          fields: compareFieldsOfHead(head, tags),
          lock: lockOf(new Map(Object.entries(head.headers).map(([name, value]) => [name, String(value)]))),
          hasTime: (ns) => Math.floor(nsToMs(ns) / 1000) === Math.floor(knownTime(head).getTime() / 1000),
        };
      } catch (error) {
        if (!isS3Error(error) || ![400, 403, 404, 405].includes(error.status)) throw error;
        return BY_STATUS[error.status] ?? 'unknown';
      }
    },
  };
}

/**
 * A target on this server. It finds versions in the store directly, so that the user who started the job needs only
 * write permissions for the target bucket.
 */
export function localTarget({ store, kms }: BatchTools, bucket: string, s3: S3): Target {
  return {
    s3,
    bucket,
    acceptsChecksums: true,
    isVersioned: async (key) => keyVersioning(await store.bucketSettings(bucket), key) === 'enabled',
    async find(key, versionId) {
      try {
        const info = await store.stat(bucket, key, versionId === undefined ? {} : { versionId });
        const { describeStored } = await loadTransfer();
        const etag = await clientEtag(info, { bucket, key }, { kms });
        return {
          size: clientSize(info),
          fields: compareFieldsOf(describeStored({ version: info, encryption: encryptionKind(info.metaSys) }), etag),
          lock: lockOf(info.metaUser),
          hasTime: (ns) => nsToMs(ns) === nsToMs(info.modTimeNs),
        };
      } catch (error) {
        if (isStorageError(error, 'object-not-found', 'version-not-found')) return 'absent';
        if (isStorageError(error, 'delete-marker')) return versionId === undefined ? 'absent' : 'marker';
        throw error;
      }
    },
  };
}
