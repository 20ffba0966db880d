/** `mts/applied-file`: records that `mts apply` has applied a file, so that a restart with it restores nothing. */
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';

/** The empty document that stands for a file, below `.minio.sys`. */
export const appliedFilePath = (digest: string): string => `mts/applied-files/${digest}`;

export async function recordAppliedFile({ documents }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const digest = request.query.get('digest') ?? '';
  if (!/^[\da-f]{64}$/.test(digest)) throw invalidArgument('The digest must be 64 hexadecimal digits.');
  await documents.writePlain(appliedFilePath(digest), new Uint8Array());
  return { empty: 200 };
}
