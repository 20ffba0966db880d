/**
 * A multipart upload with its session: a small local file that records the upload ID and the finished parts, so that
 * the next run can resume or abort the upload. A session's stamp is a hash of the source, the ranges and the settings.
 * Only a transfer with the same stamp resumes it, and an empty stamp resumes nothing.
 */
import {
  compositeEtag,
  isS3Error,
  MultipartUpload,
  type PartEntry,
  type UploadOptions,
} from '../../../../shared/client/index.js';
import type { Segment } from '../body-digest.js';
import type { TransferContext } from '../context.js';
import { Repeatable } from '../errors.js';
import { partSize } from '../parts.js';
import type { ObjectLocation } from '../source/object-state.js';
import type { Session } from './sessions.js';
import type { Send, Sent } from './verified-request.js';

type Headers = Readonly<Record<string, string | undefined>>;

const urlOf = ({ s3, bucket, key }: ObjectLocation): string => s3.plainUrl(bucket, key);

/** Aborts the uploads to `target` that earlier runs left, except one with this stamp, whose session it returns. */
export async function clearUploads(
  target: ObjectLocation,
  stamp: string,
  { sessions }: TransferContext,
): Promise<Session | undefined> {
  const { resumable, obsolete } = sessions.takeOver(urlOf(target), stamp);
  for (const session of obsolete) await drop(target, session.handle, session);
  return resumable;
}

/** Aborts an upload and removes its session. After a transient failure, the session stays for the next run to retry. */
async function drop({ s3, bucket, key }: ObjectLocation, id: string, session: Session | undefined): Promise<void> {
  if (await s3.dropUpload(bucket, key, id)) session?.remove();
  else session?.release();
}

/** If the upload was aborted meanwhile, throws an error that makes the transfer start again. */
function rethrow(error: unknown): never {
  throw isS3Error(error, 'NoSuchUpload') ? new Repeatable(error.message) : error;
}

export class ResumableUpload {
  /** The parts of an earlier run that the server has exactly as they were sent. */
  readonly resumed = new Map<number, Segment>();

  private constructor(
    private readonly target: UploadOptions,
    private readonly upload: MultipartUpload,
    private readonly session: Session | undefined,
    private readonly isResumable: boolean,
  ) {}

  /**
   * Resumes the upload with this stamp if the server still has it, or creates one. `location.versionId`, if set, is the
   * ID that the new version gets.
   */
  static async open(
    location: ObjectLocation & Pick<UploadOptions, 'layout'>,
    headers: Headers,
    stamp: string,
    context: TransferContext,
  ): Promise<ResumableUpload> {
    const { signal, retry, sessions } = context;
    const target = { ...location, signal, retry };
    const kept = await clearUploads(target, stamp, context);
    if (kept !== undefined) {
      const earlier = new ResumableUpload(target, new MultipartUpload(target, kept.handle), kept, true);
      if (await earlier.#resume(kept)) return earlier;
      await earlier.abort(false);
    }
    const upload = await MultipartUpload.create(target, headers, location.versionId);
    return new ResumableUpload(
      target,
      upload,
      sessions.create(urlOf(target), { stamp, handle: upload.id }),
      stamp !== '',
    );
  }

  get id(): string {
    return this.upload.id;
  }

  sender(partNumber: number): Send {
    return (body, headers) => this.upload.send(partNumber, body, headers).catch(rethrow);
  }

  /** Records a stored part. Without `segment`, a later run sends it again. */
  add(partNumber: number, { etag, checksum }: Sent, segment?: Segment): void {
    this.upload.add({ partNumber, etag, checksum });
    if (segment !== undefined) this.session?.add({ number: partNumber, segment, etag, checksum });
  }

  /** Resolves to the object's ETag. */
  async complete(sizeBytes: number, headers: Headers): Promise<string> {
    const { s3, bucket, key, signal } = this.target;
    const { etag, versionId } = await this.upload.complete(sizeBytes, headers).catch(rethrow);
    this.session?.remove();
    if (etag === compositeEtag(this.upload.parts.map((part) => part.etag))) return etag;
    // The ETag is not the usual MD5 of the parts' MD5s. That proves no corruption, because some servers compute it
    // differently. So verify the object's size instead, if the user may read the object.
    const head = await s3.head(bucket, key, { versionId, signal }).catch((error: unknown) => {
      if (!isS3Error(error) || error.status !== 403) throw error;
    });
    if ((head?.sizeBytes ?? sizeBytes) === sizeBytes) return etag;
    throw new Error(`${urlOf(this.target)} has ${head?.sizeBytes} bytes instead of the ${sizeBytes} that were sent.`);
  }

  async abort(mayResume: boolean): Promise<void> {
    const { target, session } = this;
    if (mayResume && this.isResumable && this.upload.parts.length > 0 && session !== undefined)
      return session.release();
    await drop(target, this.id, session);
  }

  /** False if the upload cannot be resumed. */
  async #resume(session: Session): Promise<boolean> {
    let stored: ReadonlyMap<number, PartEntry>;
    try {
      stored = await this.upload.storedParts();
    } catch (error) {
      // Start a new upload if this one is gone, or if the user may upload but lacks s3:ListMultipartUploadParts.
      if (isS3Error(error, 'NoSuchUpload', 'AccessDenied')) return false;
      session.release();
      throw error;
    }
    for (const { number, segment, etag, checksum } of session.parts.values()) {
      const part = stored.get(number);
      if (part === undefined || part.etag !== etag || part.sizeBytes !== partSize(segment)) continue;
      this.upload.add({ partNumber: number, etag, checksum });
      this.resumed.set(number, segment);
    }
    return true;
  }
}
