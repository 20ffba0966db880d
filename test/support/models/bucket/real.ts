/**
 * The interface of the real bucket that a sequence of test steps runs on. It is either a bucket of a store
 * (store-bucket.ts) or a bucket of a server that is compared with MinIO.
 */
import type { LegalHold, LifecycleRule, Retention, Tag, Versioning } from '../../../../src/shared/bucket/index.js';

export interface KeptVersion {
  readonly key: string;
  readonly id: string;
  readonly isMarker: boolean;
  readonly tags: readonly Tag[];
  readonly retention?: Retention | undefined;
  readonly legalHold?: LegalHold | undefined;
}

/** `locked` means that object lock forbids the operation. */
export type ModelResponse = 'done' | 'locked';

export interface RealBucket {
  setVersioning(versioning: Versioning): Promise<void>;
  /** Gives the version's id. */
  put(key: string, size: number, tags: readonly Tag[], retention: Retention | undefined): Promise<string>;
  /** A deletion that names no version. Gives the id of its marker, undefined where there is none. */
  hide(key: string): Promise<string | undefined>;
  remove(key: string, versionId: string, mayBypass: boolean): Promise<ModelResponse>;
  tag(key: string, versionId: string, tags: readonly Tag[]): Promise<void>;
  retain(key: string, versionId: string, retention: Retention | undefined, mayBypass: boolean): Promise<ModelResponse>;
  hold(key: string, versionId: string, legalHold: LegalHold): Promise<void>;
  /** By key, newest first. */
  versions(): Promise<readonly KeptVersion[]>;
}

export interface ExpiringBucket extends RealBucket {
  /** Removes the versions that these rules expire. */
  expire(rules: readonly LifecycleRule[]): Promise<void>;
}
