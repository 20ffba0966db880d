import type { S3 } from '../s3.js';

export interface ListedVersion {
  readonly versionId: string;
  readonly isDeleteMarker: boolean;
  readonly size: number;
  readonly modifiedMs: number;
  /** Only from an S3 listing. */
  readonly etag?: string;
  /** The version's ID on a target that assigns its own; empty if the version was never sent there. */
  readonly targetVersionId?: string;
  /** True if no replication rule covers this version, so the target may lack it. */
  readonly isOptional?: boolean;
}

export interface ListedKey {
  readonly key: string;
  readonly versions: readonly ListedVersion[];
}

/**
 * The properties of a version by name: `etag`, `tags`, `retention`, `content-type`, `bytes` and so on. `status` is the
 * replication status, which is not compared.
 */
export type CompareFields = Readonly<Record<string, string>>;

/**
 * The result of looking up a version: its properties, `absent`, `marker` for a delete marker, or `sealed` for an SSE-C
 * object, whose properties cannot be read without its key.
 */
export type Described = CompareFields | 'absent' | 'marker' | 'sealed';

export interface Side {
  /** Lists the keys with their versions, sorted by the keys' UTF-8 bytes. */
  keys(): AsyncIterable<ListedKey>;
  /**
   * The keys that the server stores but omits from listings, as MinIO does with `a/b` if `a` is an object too. Their
   * versions come without sizes and times.
   */
  unlistedKeys?(): AsyncIterable<ListedKey>;
  describe(key: string, versionId: string, withBytes: boolean): Promise<Described>;
  /** Whether the bucket has default encryption. False if that cannot be read. */
  encryptsByDefault?(): Promise<boolean>;
}

export interface Difference {
  /** `missing` and `extra` refer to the target. `unreadable`: one side could not be read. */
  readonly difference: 'missing' | 'extra' | 'different' | 'unreadable';
  readonly key: string;
  readonly versionId: string;
  readonly isDeleteMarker: boolean;
  /** For `different`: the names of the fields that differ. */
  readonly fields?: readonly string[];
  readonly reason?: string;
  /** What resolves it. */
  readonly remedy?: string;
  /** False for a harmless difference, which is reported but not counted in `Totals.differences`. */
  readonly isLoss: boolean;
  /** With a repair: the version was sent again, or queued for that. */
  readonly queued?: boolean;
  /** With a dry run: a repair would send it again. */
  readonly repairable?: boolean;
}

export interface Totals {
  /** Versions and delete markers that were compared. */
  readonly versions: number;
  readonly differences: number;
  /** Versions that are only on one side because the replication rules do not cover them. */
  readonly outsideRules: number;
  /** SSE-C objects, of which only ID, time and size were compared. */
  readonly sealed: number;
  /** Set if the search for the source's unlisted keys (see `Side.unlistedKeys`) failed. Holds the error message. */
  readonly unsearched?: string;
}

/** The last line about a target has the totals. */
export type VerifyLine = Difference | { readonly totals: Totals };

export interface VerifyOptions {
  readonly prefix: string;
  readonly withBytes: boolean;
  readonly signal: AbortSignal;
  /** Sends missing and outdated versions to the target again. With `dry-run`, only reports which would be sent. */
  readonly repair?: boolean | 'dry-run';
  /** Searches a source for keys that it does not list. */
  readonly findUnlisted?: (s3: S3, bucket: string, options: VerifyOptions) => AsyncIterable<ListedKey>;
}

/** A difference between two deployments in anything but a version. */
export interface SiteDifference extends Pick<
  Difference,
  'difference' | 'fields' | 'reason' | 'remedy' | 'queued' | 'repairable'
> {
  /** `bucket`, `setting`, `user`, `access key` and so on. */
  readonly kind: string;
  readonly name: string;
  readonly bucket?: string;
  /** True if the difference prevents switching off the old deployment. */
  readonly isLoss: boolean;
  /** True for an item that site replication never copies. */
  readonly isNotReplicated?: boolean;
}

export interface SiteResult {
  readonly buckets: number;
  readonly versions: number;
  readonly losses: number;
  /** What the comparison cannot see. */
  readonly notCompared: readonly string[];
}

export type SiteLine =
  | SiteDifference
  | (Difference & { readonly bucket: string })
  | { readonly bucket: string; readonly totals: Totals }
  | { readonly result: SiteResult };

/** A version on the source (`own`) and its copy on the target. Either is undefined if that side did not list it. */
export interface Pair {
  readonly key: string;
  readonly own: ListedVersion | undefined;
  readonly copy: ListedVersion | undefined;
  /** True for a delete marker whose difference is harmless, because it hides no version that the other side shows. */
  readonly isRedundant?: boolean;
}

export interface BucketOnServer {
  readonly s3: S3;
  readonly bucket: string;
}

export interface Route {
  readonly from: BucketOnServer;
  readonly to: BucketOnServer;
  /** The buckets belong to sites that replicate with each other, where a later null version replaces an earlier one. */
  readonly isJoined: boolean;
  readonly signal: AbortSignal;
}

export type Repair = () => Promise<unknown>;

/**
 * Returns a function that resolves the difference without deleting anything, or undefined if no such repair exists. The
 * planner itself writes nothing.
 */
export type RepairPlanner = (difference: Difference, pair: Pair) => Promise<Repair | undefined> | Repair | undefined;
