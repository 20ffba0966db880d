/** UploadPart. */
import { PART_NUMBER_MAX, StorageError, withLimit } from '../../../shared/base/index.js';
import { BodyReader } from '../encode/body-reader.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { hasRebuildingDrive } from '../repair/rebuilding-drives.js';
import type { StoreContext } from '../context.js';
import { healObject } from '../repair/heal-object.js';
import { isHealableUpload } from './heal-upload.js';
import { LONG_GRACE, outcomeOf } from '../outcomes.js';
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
    if (hasRebuildingDrive(upload.set) && isHealableUpload(upload.version)) {
      // A drive takes a part only if it has the upload's xl.meta, so first heal that file onto the drives being
      // rebuilt.
      const record = { context, set: upload.set, volume: SYSTEM_VOLUME, path: upload.directory };
      await withLimit(outcomeOf(healObject(record, { isDryRun: false, scan: 'normal' })), LONG_GRACE.graceMaxMs);
    }
    return await writePart(context, upload, partNumber, reader, body, options);
  } finally {
    await reader.close().catch(() => undefined);
  }
}
