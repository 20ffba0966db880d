/** Zip archives in admin requests and responses. */
import { getHeapStatistics } from 'node:v8';
import { errorMessage, shortened, Slots } from '../../../shared/base/index.js';
import { S3Error } from '../../s3/index.js';
import { readZip, writeZip, type ZipEntry } from '../../../shared/encoding/index.js';
import type { AdminCall, AdminResponse, AdminRequest } from '../context.js';
import { invalidArgument } from '../errors.js';

const MIB = 1024 * 1024;
const NAME_BYTES_MAX = 512;
const WAITING_MAX = 8;

/**
 * The limits of an import are proportional to the heap limit, because an archive is validated as a whole in memory.
 * With a heap of 4 GiB, an archive of 100,000 access keys with inline policies uses half of each limit.
 */
export function archiveLimits(): Readonly<Record<'bodyBytes' | 'totalBytes' | 'files' | 'values', number>> {
  const share = (divisor: number): number => Math.floor(getHeapStatistics().heap_size_limit / divisor);
  return { bodyBytes: Math.min(share(32), 128 * MIB), totalBytes: share(16), files: share(8192), values: share(512) };
}

const imports = new Slots(1, {
  waitingMax: WAITING_MAX,
  refusal: () => new S3Error('SlowDown', `An import is running and ${WAITING_MAX} are waiting; retry later.`),
});

/** The body of an import is read only when no other import is running. */
export const oneImportAtATime =
  (call: AdminCall): AdminCall =>
  (context, request) =>
    imports.run(async () => call(context, request));

export const archiveResponse = (entries: readonly ZipEntry[]): AdminResponse => ({
  bytes: writeZip(entries),
  contentType: 'application/zip',
});

/** Throws XMinioAdminInvalidArgument if the body is not an archive or is corrupted. */
export async function readArchiveBody(request: AdminRequest): Promise<readonly ZipEntry[]> {
  const { bodyBytes, totalBytes, files } = archiveLimits();
  const bytes = await request.body(bodyBytes);
  try {
    const entries = await readZip(bytes, { fileBytes: Math.min(totalBytes, 256 * MIB), totalBytes, files });
    const long = entries.find(({ name }) => Buffer.byteLength(name) > NAME_BYTES_MAX);
    if (long !== undefined) throw new Error(`the name ${shortened(long.name)} is longer than ${NAME_BYTES_MAX} bytes`);
    return entries;
  } catch (error) {
    const reason = errorMessage(error);
    throw invalidArgument(`The body cannot be read as a zip file: ${reason}.`);
  }
}
