/** The target of a conversion: drives, which preserve everything, or a server, which preserves what its API allows. */
import { StorageError } from '../../../shared/base/index.js';
import type { BucketSettings } from '../../../shared/bucket/index.js';
import type { VersionInfo } from '../../../engine/store/index.js';
import type { OnBytes } from '../content/counted.js';

/** An attribute of a version that differs from the source. */
export type Difference = 'etag' | 'time' | 'version-id' | 'metadata';

/** A bucket configuration document or an IAM file that was not copied to the target. */
export interface SettingNote {
  readonly bucket: string;
  /** The name of the field in the bucket's `.metadata.bin`, such as `PolicyConfigJSON`, or the path of the IAM file. */
  readonly document: string;
  readonly reason: string;
}

interface Taken {
  /** True if the version already existed. */
  readonly isFound: boolean;
  readonly differences: readonly Difference[];
}

/** Receives the versions of one key sequentially, oldest first. */
export interface KeyTarget {
  /** Copies the version unless it exists, then reads it back and compares. Throws StorageErrors. */
  take(version: VersionInfo, onBytes: OnBytes): Promise<Taken>;
}

export interface ConvertTarget {
  /** How many times the data of a new version is read from the source; the progress display needs it. */
  readonly passCount: number;
  /** Creates the bucket unless it exists, with its settings. Never overwrites a setting on the target. */
  beginBucket(bucket: string, settings: BucketSettings): Promise<readonly SettingNote[]>;
  /** Called after all versions of the bucket are copied. */
  endBucket(bucket: string): Promise<void>;
  /** @param versions all versions of one key, newest first */
  key(bucket: string, settings: BucketSettings, versions: readonly VersionInfo[]): KeyTarget | Promise<KeyTarget>;
}

export const sizeOf = (version: VersionInfo): number => (version.kind === 'object' ? version.size : 0);

/** The error for a version whose key and ID are taken on the target. */
export function occupied({ bucket, key }: { readonly bucket: string; readonly key: string }): StorageError {
  return new StorageError(
    'precondition-failed',
    `a different object already exists at ${bucket}/${key} on the target and was not overwritten: remove it, ` +
      'or use another target',
  );
}

/** The reason in a SettingNote for a bucket that is configured differently on the target. */
export const ALREADY_CONFIGURED =
  'the bucket is already configured on the target, and its settings were not overwritten';
