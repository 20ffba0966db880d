/**
 * Resumes "old" multipart uploads, those that a MinIO release before 2021 began. Their parts have earlier formats (one
 * bitrot hash for a whole file, or 10 MiB erasure blocks), so they are read, verified and rewritten into a second
 * upload in the current format, the successor. The old upload is unchanged until the object is complete, so a crash
 * loses nothing. The client keeps using the same upload ID.
 */
import type { Versioning } from '../../../shared/bucket/index.js';
import { isStorageError, PART_NUMBER_MAX, shortageOf, StorageError } from '../../../shared/base/index.js';
import {
  LEGACY_DATA_DIR,
  SYSTEM_VOLUME,
  entryDataDir,
  uploadsFolder,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { BodyReader } from '../encode/body-reader.js';
import { withLock, type StoreContext } from '../context.js';
import { storedVersionOf } from '../read/identify-shards.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { StripeReader } from '../read/stripe-reader.js';
import type { Body, PartInfo } from '../types.js';
import { readParts, type AgreedPart, type PartRange } from './part-metas.js';
import {
  beginUpload,
  findUpload,
  findUploadIn,
  successorName,
  uploadInfoOf,
  uploadLock,
  type Upload,
} from './upload.js';
import { writePart } from './write-part.js';

/** Returns the bucket's versioning state. Releases before 2021 had no versioning, so their uploads do not record it. */
export type ReadVersioning = () => Promise<Versioning>;

/** True for an upload whose parts are in a format that is no longer written. */
export function isOldUpload({ version }: Pick<Upload, 'version'>): boolean {
  return version.dataDir === LEGACY_DATA_DIR;
}

/** The upload that receives new parts: this one, or its successor if it is old. Throws read-quorum, write-quorum. */
export async function resumedUpload(
  context: StoreContext,
  upload: Upload,
  versioning: ReadVersioning,
): Promise<Upload> {
  if (!isOldUpload(upload)) return upload;
  return withLock(context, uploadLock(upload), async (lock) => {
    const found = await findSuccessor(context, upload);
    if (found !== undefined) return found;
    const { ref, set, info } = upload;
    // The upload has ended meanwhile, or a decommission has moved it.
    if ((await findUploadIn(context, upload)) === undefined)
      return findUpload(context, ref.bucket, ref.key, info.uploadId);
    const version = await beginUpload(
      context,
      { ref, set, directory: successorDirectory(upload), dataDir: info.uploadId },
      { versioning: await versioning(), metaUser: info.metaUser, metaSys: info.metaSys },
      lock,
    );
    return {
      ref,
      set,
      directory: successorDirectory(upload),
      version,
      info: uploadInfoOf(ref.key, info.uploadId, version),
    };
  });
}

/**
 * The upload's parts by number. For an old upload, they include the parts of its successor, which take precedence.
 * Throws read-quorum.
 */
export async function partsOf(
  context: StoreContext,
  upload: Upload,
  range?: PartRange,
): Promise<Map<number, AgreedPart>> {
  const own = await readParts(context, upload, range);
  const successor = isOldUpload(upload) ? await findSuccessor(context, upload) : undefined;
  return successor === undefined ? own : new Map([...own, ...(await readParts(context, successor, range))]);
}

/**
 * `partsAfter` reads one range of part numbers after the other. The first range is as long as a page, which usually
 * suffices because part numbers rarely have gaps. Later ranges cover at least this many numbers.
 */
const STEP_MIN = 1000;

/**
 * The parts with a number above `after`, in order. If more than `limit` exist, the result also has more than `limit`,
 * which shows the caller that the page is truncated. Reading stops at that point.
 */
export async function partsAfter(
  context: StoreContext,
  upload: Upload,
  { after, limit }: { readonly after: number; readonly limit: number },
): Promise<PartInfo[]> {
  const found: PartInfo[] = [];
  let step = Math.min(limit, PART_NUMBER_MAX) + 1;
  for (let first = after + 1; first <= PART_NUMBER_MAX && found.length <= limit;) {
    const parts = await partsOf(context, upload, { first, last: first + step - 1 });
    first += step;
    step = Math.max(step, STEP_MIN);
    found.push(...[...parts.values()].map(({ info }) => info).sort((a, b) => a.number - b.number));
  }
  return found;
}

/** The current-format upload that continues an old one, if any. Throws read-quorum. */
export async function findSuccessor(context: StoreContext, upload: Upload): Promise<Upload | undefined> {
  const { ref, set, info } = upload;
  const directory = successorDirectory(upload);
  const version = (await findDirectory(context, upload, directory))?.version;
  if (version?.kind !== 'object') return undefined;
  return { ref, set, directory, version, info: uploadInfoOf(ref.key, info.uploadId, version) };
}

/**
 * True if the object already has this upload's data: a crash or offline drives left the upload behind. Completing it
 * again would write into the object's data. Throws read-quorum.
 */
export async function isCompleted(context: StoreContext, { ref, set, version }: Upload): Promise<boolean> {
  const { bucket, key, path } = ref;
  const found = await findVersion(
    { set, bucket, key, versionId: undefined, volume: bucket, path, inline: false, queryAll: true },
    context.metaLatency,
  );
  return found?.metas.some((meta) => meta?.versions.some((entry) => entryDataDir(entry) === version.dataDir)) === true;
}

/**
 * Copies these parts of an old upload into its successor, unless it has them. Each is verified by its bitrot hashes and
 * its ETag. Throws part-invalid if one is lost, read-quorum, write-quorum.
 */
export async function healParts(
  context: StoreContext,
  old: Upload,
  successor: Upload,
  numbers: readonly number[],
): Promise<void> {
  const present = await readParts(context, successor);
  const wanted = numbers.filter((number) => !present.has(number));
  // Query all drives, because each drive's metadata has only the hashes of that drive's part files.
  const found = await findDirectory(context, old, old.directory, true);
  if (found?.version.kind !== 'object') return;
  const whole: ObjectVersion = { ...found.version, size: found.version.parts.reduce((sum, { size }) => sum + size, 0) };
  let start = 0;
  for (const part of whole.parts) {
    if (wanted.includes(part.number)) await migratePart(context, { old, successor, found, whole }, { ...part, start });
    start += part.size;
  }
}

interface PartMigration {
  readonly old: Upload;
  readonly successor: Upload;
  readonly found: FoundVersion;
  readonly whole: ObjectVersion;
}

async function migratePart(
  context: StoreContext,
  { old, successor, found, whole }: PartMigration,
  part: ObjectVersion['parts'][number] & { readonly start: number },
): Promise<void> {
  const { ref } = old;
  const reader = new StripeReader(
    await storedVersionOf(found, whole, SYSTEM_VOLUME, old.directory),
    context.dataLatency,
  );
  const stream = part.size === 0 ? [] : reader.read({ start: part.start, length: part.size }, undefined);
  const body: Body = { size: part.size, stream: asyncOf(stream), digests: ['md5'] };
  const bodyReader = new BodyReader(body, ref, undefined);
  const etag = part.etag ?? '';
  try {
    await writePart(context, successor, part.number, bodyReader, body, {
      finalize: (digests) => {
        if (Buffer.from(digests.get('md5') ?? []).toString('hex') !== etag)
          throw new StorageError('checksum-mismatch', 'the data read does not match the ETag');
        return { etag };
      },
      // Discard the copy if the client has uploaded this part again meanwhile, because that upload is newer.
      isWanted: async () => !(await readParts(context, successor)).has(part.number),
    });
  } catch (error) {
    // The part is not lost if an offline or overloaded drive may have it.
    const isLost =
      shortageOf(error) === undefined &&
      old.set.drives.every((drive) => drive?.state === 'online') &&
      isStorageError(error, 'read-quorum', 'checksum-mismatch');
    if (!isLost) throw error;
    const details = { ...ref, uploadId: old.info.uploadId, partNumber: part.number, cause: error };
    throw new StorageError(
      'part-invalid',
      `Part ${part.number} of the upload of ${ref.key} is lost: too few drives have intact data. Upload the ` +
        'part again',
      details,
    );
  } finally {
    reader.close();
    await bodyReader.close().catch(() => undefined);
  }
}

function findDirectory(
  context: StoreContext,
  { ref, set }: Upload,
  directory: string,
  queryAll = false,
): Promise<FoundVersion | undefined> {
  const { bucket, key } = ref;
  return findVersion(
    { set, bucket, key, versionId: undefined, volume: SYSTEM_VOLUME, path: directory, inline: false, queryAll },
    context.metaLatency,
  );
}

/**
 * The directory of an old upload's successor. Its name has a start time of 0, because the old upload's name has none.
 */
export function successorDirectory({ ref, info, directory }: Upload): string {
  // During a decommission the upload's key can be unknown (`ref.bucket` is empty). Use the old upload's parent
  // directory then, whose name is the hash of bucket and key.
  const parent =
    ref.bucket === '' ? directory.slice(0, directory.lastIndexOf('/')) : uploadsFolder(ref.bucket, ref.path);
  return `${parent}/${successorName(info.uploadId)}`;
}

async function* asyncOf(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  yield* chunks;
}
