/** Generic GET, PUT and DELETE handlers for bucket configurations that are stored as one document. */
import type { EventDispatcher } from '../../events/index.js';
import type { BucketDocumentName } from '../../../shared/format/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import type { S3ErrorCode } from '../error-table.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler, type S3Context, type S3Response } from '../handler.js';
import type { DocumentParameters } from '../parameters/bucket.js';
import { readDocument } from '../request/document-body.js';

/** @param unset the error for a bucket without this document */
export function getDocument(name: BucketDocumentName, unset: S3ErrorCode): Handler {
  return async ({ store }, { bucket }) => {
    const body = (await store.bucketSettings(bucket)).documents.get(name);
    if (body === undefined) throw new S3Error(unset);
    return xmlResponse(body);
  };
}

/** Dependencies for validating documents before they are stored. */
export interface SettingsContext extends Pick<S3Context, 'kms' | 'region' | 'onPolicy' | 'sites'> {
  readonly store: Pick<ObjectStore, 'bucketSettings' | 'updateBucket'> & Partial<Pick<ObjectStore, 'configuredTiers'>>;
  readonly events: Pick<EventDispatcher, 'targets'> | undefined;
  /**
   * True if the document comes from an archive of bucket settings. Some checks are then skipped, so that settings
   * which MinIO exported are stored even if a client could not set them here.
   */
  readonly isImport?: true | undefined;
}

/** Validates and stores a bucket document from any source. Throws validation errors, or what `read` throws. */
export type ApplyDocument = (
  context: SettingsContext,
  bucket: string,
  read: () => Promise<Uint8Array>,
) => Promise<S3Response['details'] | void>;

/** A handler that applies the document in the request body. */
export function putDocument(take: ApplyDocument, status = 200): Handler<DocumentParameters> {
  return async (context, { bucket, body }, { claims }) => {
    const details = await take(context, bucket, () => readDocument(body, claims));
    return { status, ...(details && { details }) };
  };
}

/** @param keep converts a received document to its stored form; throws if it is invalid */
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
