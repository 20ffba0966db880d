/** UploadPart. */
import { PART_NUMBER_MAX, StorageError } from '../../../shared/base/index.js';
import { BodyReader } from '../write/body-reader.js';
import type { StoreContext } from '../context.js';
import type { Body, ObjectStore, PartInfo } from '../types.js';
import { resumedUpload, type ReadVersioning } from './resume.js';
import { findUpload } from './upload.js';
import { writePart } from './write-part.js';

/** Throws upload-not-found, part-number-invalid, size-mismatch, write-quorum, storage-full, and what the body and `finalize` throw. */
export async function putPart(
  context: StoreContext,
  bucket: string,
  key: string,
  uploadId: string,
  partNumber: number,
  body: Body,
  options: Parameters<ObjectStore['putPart']>[5] & { readonly versioning: ReadVersioning },
): Promise<PartInfo> {
  const reader = new BodyReader(body, { bucket, key }, options.signal);
  try {
    if (!Number.isInteger(partNumber) || partNumber < 1 || partNumber > PART_NUMBER_MAX) {
      throw new StorageError(
        'part-number-invalid',
        `The part number must be between 1 and ${PART_NUMBER_MAX}, not ${partNumber}`,
        { bucket, key, uploadId, partNumber },
      );
    }
    const upload = await resumedUpload(context, await findUpload(context, bucket, key, uploadId), options.versioning);
    return await writePart(context, upload, partNumber, reader, body, options);
  } finally {
    await reader.close().catch(() => undefined);
  }
}
