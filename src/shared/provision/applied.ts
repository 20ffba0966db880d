/** Identifies a file that has been applied, so that an mts server does not apply it again when it starts. */
import { hash } from 'node:crypto';
import { isS3Error, isUnknownAdminCall, namesMts } from '../client/index.js';
import { unordered } from './documents.js';
import { about, type Target } from './target.js';
import { SECTION_NAMES, type Declared } from './types.js';

/** The first matching CORS or routing rule applies, so only their order has a meaning. */
export const meaningOf = (field: string, value: unknown): string =>
  field === 'cors' || field === 'website' ? JSON.stringify(value) : unordered(value);

/** It depends on the meaning and the secrets of a file, not on its layout. */
export function digestOf(declared: Declared): string {
  const entries = SECTION_NAMES.flatMap((section) =>
    [...declared[section]].map(([name, entry]) => ({
      section,
      name,
      fields: Object.entries(entry).map(([field, value]) => `${field} ${meaningOf(field, value)}`),
    })),
  );
  return hash('sha256', unordered(entries));
}

/** Does nothing for other servers, and for a caller without `admin:ImportIAM`. */
export async function reportApplied({ s3 }: Target, declared: Declared): Promise<void> {
  if (!namesMts(s3.serverName)) return;
  const request = s3.request({
    method: 'PUT',
    plainPath: '/minio/admin/v3/mts/applied-file',
    query: { digest: digestOf(declared) },
  });
  const unlessRefused = request.catch((error: unknown) => {
    if (!isS3Error(error, 'AccessDenied') && !isUnknownAdminCall(error)) throw error;
  });
  await about('Recording the file on the server', unlessRefused);
}
