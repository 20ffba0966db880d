/** Zip archives in admin requests and responses. */
import { readZip, writeZip, type ZipEntry } from '../../zip/index.js';
import type { AdminResponse, AdminRequest } from '../context.js';
import { AdminError } from '../errors.js';

/** 100,000 access keys with inline policies take half of this. */
const ARCHIVE_BYTES_MAX = 128 * 1024 * 1024;

export const archiveResponse = (entries: readonly ZipEntry[]): AdminResponse => ({
  bytes: writeZip(entries),
  contentType: 'application/zip',
});

/** Throws XMinioAdminInvalidArgument if the body is not an archive or is corrupted. */
export async function readArchiveBody(request: AdminRequest): Promise<readonly ZipEntry[]> {
  const bytes = await request.body(ARCHIVE_BYTES_MAX);
  try {
    return await readZip(bytes);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new AdminError('XMinioAdminInvalidArgument', `The body cannot be read as a zip file: ${reason}.`);
  }
}
