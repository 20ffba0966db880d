/** The target of a conversion: drives, which preserve everything, or a server, which preserves what its API allows. */
import type { BucketSettings } from '../../bucket/index.js';
import type { VersionInfo } from '../../store/index.js';

/** An attribute of a version that differs from the source. */
export type Difference = 'etag' | 'time' | 'version-id' | 'metadata';

/** A bucket configuration document that the target did not accept. */
export interface SettingNote {
  readonly bucket: string;
  /** As in `.metadata.bin`, e.g. `PolicyConfigJSON`. */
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
  take(version: VersionInfo): Promise<Taken>;
}

export interface ConvertTarget {
  /** Creates the bucket unless it exists, with its settings. */
  beginBucket(bucket: string, settings: BucketSettings): Promise<readonly SettingNote[]>;
  /** Called after all versions are copied. */
  endBucket(bucket: string, settings: BucketSettings): Promise<void>;
  /** @param versions all of the key, newest first */
  key(bucket: string, settings: BucketSettings, versions: readonly VersionInfo[]): KeyTarget | Promise<KeyTarget>;
}
