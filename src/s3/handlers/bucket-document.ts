/** What a bucket keeps as one document is given as it is kept, replaced, and removed, in the same way whatever it says. */
import type { EventDispatcher } from '../../events/index.js';
import type { BucketDocumentName } from '../../format/index.js';
import type { ObjectStore } from '../../store/index.js';
import type { S3ErrorCode } from '../error-table.js';
import { S3Error } from '../errors.js';
import type { Handler, S3Context } from '../handler.js';
import type { DocumentParameters } from '../parameters/bucket.js';
import { readDocument } from '../request/document-body.js';

/** @param unset what a bucket without one is answered */
export function getDocument(name: BucketDocumentName, unset: S3ErrorCode): Handler {
  return async ({ store }, { bucket }) => {
    const body = (await store.bucketSettings(bucket)).documents.get(name);
    if (body === undefined) throw new S3Error(unset);
    return { status: 200, headers: { 'Content-Type': 'application/xml' }, body };
  };
}

/** What documents are checked with before they are kept. */
export interface SettingsContext extends Pick<S3Context, 'kms' | 'region' | 'onPolicy'> {
  readonly store: Pick<ObjectStore, 'bucketSettings' | 'updateBucket'> & Partial<Pick<ObjectStore, 'configuredTiers'>>;
  readonly events: Pick<EventDispatcher, 'targets'> | undefined;
  /** They are the settings of another bucket, not somebody's wish: what only a MinIO acts on is kept for it. */
  readonly areMoved?: true;
}

/** Has a bucket keep a document, wherever it comes from. Throws what is wrong with it, or what `read` throws. */
export type ApplyDocument = (
  context: SettingsContext,
  bucket: string,
  read: () => Promise<Uint8Array>,
) => Promise<void>;

/** Takes the document that a client sends. */
export function putDocument(take: ApplyDocument, status = 200): Handler<DocumentParameters> {
  return async (context, { bucket, body }, { claims }) => {
    await take(context, bucket, () => readDocument(body, claims));
    return { status };
  };
}

/** @param keep gives what is kept of a document that was sent; throws what is wrong with it */
export function storeDocument(name: BucketDocumentName, keep: (sent: Uint8Array) => string): ApplyDocument {
  return async ({ store }, bucket, read) => {
    const kept = Buffer.from(keep(await read()));
    await store.updateBucket(bucket, new Map([[name, kept]]));
  };
}

export function removeDocument(...names: readonly BucketDocumentName[]): Handler {
  return async ({ store }, { bucket }) => {
    await store.updateBucket(bucket, new Map(names.map((name) => [name, new Uint8Array()])));
    return { status: 204 };
  };
}
