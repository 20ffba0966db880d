/** Parameters and results of S3 operations. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';

export interface BucketEntry {
  readonly name: string;
  readonly createdAt: Date;
}

/**
 * One row of a listing. If the server omits or garbles the size or time, the client fetches it with a HEAD request, and
 * fails the listing if that response lacks it too.
 */
export interface ObjectEntry {
  readonly key: string;
  readonly sizeBytes: number;
  /** Without quotes; empty if unknown. */
  readonly etag: string;
  readonly modifiedAt: Date;
  readonly storageClass: string;
}

export interface VersionEntry extends ObjectEntry {
  /** `null` is the null version's id. */
  readonly versionId: string;
  readonly isLatest: boolean;
  readonly isDeleteMarker: boolean;
}

export interface UploadEntry {
  readonly key: string;
  readonly uploadId: string;
  /** Undefined if the server omits the time, as SeaweedFS does. */
  readonly startedAt: Date | undefined;
}

export interface PartEntry {
  readonly partNumber: number;
  readonly sizeBytes: number;
  readonly etag: string;
  readonly modifiedAt: Date;
}

export interface ListOptions {
  readonly prefix?: string | undefined;
  /** `/` groups keys by common prefix; if omitted, all keys are listed. */
  readonly delimiter?: string | undefined;
  readonly maxKeys?: number | undefined;
  /** `next` of the page before. */
  readonly marker?: Marker | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface BucketEncryption {
  /** `AES256` or `aws:kms`. */
  readonly algorithm: string;
  readonly keyId?: string | undefined;
}

/** The continuation point of a listing. Opaque outside the S3 client. */
export interface Marker {
  readonly query: Readonly<Record<string, string>>;
  /** The page count and an earlier marker, for cycle detection. */
  readonly steps: number;
  readonly landmark: string;
}

/** One page. `next` continues it, undefined at the end. Only the last page can be empty. */
export interface Page<T> {
  readonly entries: readonly T[];
  /** Common prefixes, each ending in the delimiter. */
  readonly prefixes: readonly string[];
  readonly next: Marker | undefined;
}

/** An entry as a response states it: a size or time that is missing or malformed is undefined. */
export type Stated<T extends ObjectEntry> = Omit<T, 'sizeBytes' | 'modifiedAt'> & {
  readonly sizeBytes: number | undefined;
  readonly modifiedAt: Date | undefined;
};

/** One version's metadata, from its response headers. */
export interface ObjectHead extends Stated<ObjectEntry> {
  readonly versionId: string | undefined;
  readonly isDeleteMarker: boolean;
  readonly contentType: string;
  /** All headers, for rarely needed fields: checksums, encryption, lock, replication, `x-amz-meta-*`. */
  readonly headers: IncomingHttpHeaders;
}

export interface ObjectBody extends ObjectHead {
  /** To be read to its end or destroyed. */
  readonly body: IncomingMessage;
  /** The offset in the object at which `body` starts. */
  readonly firstByte: number;
  /** The length of `body`, if the response states it. */
  readonly bodyBytes: number | undefined;
}

export interface VersionChoice {
  readonly versionId?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Extra request headers, lower case: conditions, SSE-C keys, `x-amz-checksum-mode`. */
  readonly headers?: Readonly<Record<string, string | undefined>> | undefined;
}

export interface GetOptions extends VersionChoice {
  /** First and last byte, inclusive; `last` is optional. A negative `first` requests that many trailing bytes. */
  readonly range?: { readonly first: number; readonly last?: number } | undefined;
  readonly partNumber?: number | undefined;
  /** If the server ignores the range, the whole object is returned instead of an error. */
  readonly acceptsWholeObject?: boolean | undefined;
  /**
   * Reads the response on a connection for large downloads, which saves CPU time but may have to be opened first. The
   * body of a successful response must then be read with `chunksOf` from body.ts.
   */
  readonly isLargeDownload?: boolean | undefined;
}

export interface WriteOptions {
  /** Lower-case names: content type, `x-amz-meta-*`, tagging, storage class, checksums, conditions. */
  readonly headers?: Readonly<Record<string, string | undefined>> | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The ID for the new version. MinIO accepts it from administrators. */
  readonly versionId?: string | undefined;
}

/** The result of a write. */
export interface Written {
  readonly etag: string;
  readonly versionId: string | undefined;
  readonly headers: IncomingHttpHeaders;
}

export interface CopySource {
  readonly bucket: string;
  readonly key: string;
  readonly versionId?: string | undefined;
}

export interface CompletedPart {
  readonly partNumber: number;
  readonly etag: string;
  /** e.g. `{ChecksumCRC32C: 'base64'}` where parts were sent with checksums. */
  readonly checksum?: Readonly<Record<string, string>> | undefined;
}

export interface DeleteItem {
  readonly key: string;
  readonly versionId?: string | undefined;
  /** Deletes the object only if it has this ETag, on servers that support the condition. */
  readonly etag?: string | undefined;
}

export interface DeleteOutcome {
  readonly key: string;
  readonly versionId: string | undefined;
  /** True if a delete marker was created or removed; `deleteMarkerVersionId` is its ID. */
  readonly isDeleteMarker: boolean;
  readonly deleteMarkerVersionId: string | undefined;
  /** Set if the server failed to delete this item. */
  readonly error?: { readonly code: string; readonly message: string };
}

/** MinIO extension: keys that are excluded from versioning. */
export interface VersioningExceptions {
  readonly excludedPrefixes: readonly string[];
  readonly excludesFolders: boolean;
}

export interface VersioningState extends VersioningExceptions {
  /** Empty if versioning was never enabled for the bucket. */
  readonly status: '' | 'Enabled' | 'Suspended';
  readonly mfaDelete: string;
}
