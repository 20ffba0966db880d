/** MinIO ends its first synchronization at the first refusal, so what cannot be applied is reported here instead. */
import { errorMessage, isStorageError } from '../base/index.js';
import { S3Error } from '../s3/index.js';
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';

export const settingName = (type: string, bucket: string): string =>
  `the ${type.replace(/-config$/, '')} setting of bucket ${bucket}`;

/** Failures that a retry can overcome are still thrown. */
export async function skippingRefusal(
  { problems, log }: SiteContext,
  subject: string,
  apply: () => Promise<void>,
): Promise<void> {
  try {
    await apply();
    problems.noteRefusal(subject, undefined);
  } catch (error) {
    const isKnown = error instanceof SiteError || error instanceof S3Error || isStorageError(error);
    if (!isKnown || isStorageError(error, 'read-quorum', 'write-quorum', 'timed-out', 'aborted', 'bucket-not-found'))
      throw error;
    problems.noteRefusal(subject, errorMessage(error));
    log.warn(`${subject} from another site was refused`, { reason: errorMessage(error) });
  }
}
