/**
 * Determines the state of an object: its ETag, size and modification time. A proxy may omit or alter these headers in a
 * HEAD response, so a listing is used if they are incomplete or doubtful.
 */
import {
  isS3Error,
  isTransient,
  type ObjectEntry,
  type ObjectHead,
  type S3,
  type Stated,
} from '../../../../shared/client/index.js';

/** Where an object is. */
export interface ObjectLocation {
  readonly s3: S3;
  readonly bucket: string;
  readonly key: string;
  readonly versionId?: string | undefined;
}

export interface ObjectState {
  /** Without quotes; empty if unknown. */
  readonly etag: string;
  readonly sizeBytes: number | undefined;
  readonly modifiedMs: number | undefined;
}

export const stateOfEntry = ({ etag, sizeBytes, modifiedAt }: Stated<ObjectEntry>): ObjectState => ({
  etag,
  sizeBytes,
  modifiedMs: modifiedAt?.getTime(),
});

export const isSameEtag = (a: string, b: string): boolean => a === b || a.toLowerCase() === b.toLowerCase();

/** The object's current state. */
export async function currentState(location: ObjectLocation, signal: AbortSignal): Promise<ObjectState> {
  const { s3, bucket, key, versionId } = location;
  const head = await s3.head(bucket, key, { versionId, signal });
  return (await listedInstead(location, head, signal)) ?? stateOfEntry(head);
}

/**
 * The state of the object according to a listing, if `head` cannot be trusted: it lacks a field, or it has a
 * Content-Encoding and so may describe a response that a proxy has compressed. Undefined if `head` should be used: it
 * is trustworthy or agrees with the listing, a version is named, or the object cannot be listed.
 */
export async function listedInstead(
  { s3, bucket, key, versionId }: ObjectLocation,
  head: ObjectHead,
  signal: AbortSignal,
): Promise<ObjectState | undefined> {
  const isComplete = head.sizeBytes !== undefined && head.modifiedAt !== undefined && head.etag !== '';
  if (versionId !== undefined || (isComplete && head.headers['content-encoding'] === undefined)) return undefined;
  try {
    const [entry] = (await s3.listObjects(bucket, { prefix: key, maxKeys: 1, signal })).entries;
    if (entry?.key !== key || entry.etag === '') return undefined;
    const isSame = isComplete && isSameEtag(entry.etag, head.etag) && entry.sizeBytes === head.sizeBytes;
    return isSame ? undefined : stateOfEntry(entry);
  } catch (error) {
    if (isS3Error(error) && !isTransient(error)) return undefined;
    throw error;
  }
}
