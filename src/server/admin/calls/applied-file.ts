/** `mts/applied-file`: records the digests of what `mts apply` has applied, so that a restart does not apply it again. */
import { defineSchema, readDictionary, SchemaError } from '../../../shared/encoding/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { oneImportAtATime } from './archive-body.js';

/** Both are more than the largest provisioning file needs. */
const BODY_BYTES_MAX = 16 * 1024 * 1024;
const VALUES_MAX = 1_000_000;
const DIGEST = /^[\w-]{22}$/;

const entriesSchema = defineSchema((v) =>
  v.dictionary(v.string(), v.recordOf(v.array(v.pipe(v.string(), v.regex(DIGEST))))),
);

export const APPLIED_FILE_CALL = {
  method: 'PUT',
  path: 'mts/applied-file',
  name: 'RecordAppliedFile',
  needs: ['ImportIAM'],
  call: oneImportAtATime(recordAppliedFile),
};

async function recordAppliedFile(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const digest = request.query.get('digest') ?? '';
  if (!DIGEST.test(digest)) throw invalidArgument('The digest must have 22 characters of base64url.');
  const entries = await readDictionary(entriesSchema, await request.body(BODY_BYTES_MAX), { left: VALUES_MAX }).catch(
    (error: unknown) => {
      throw error instanceof SchemaError ? invalidArgument(error.message) : error;
    },
  );
  await context.recordAppliedFile(digest, entries);
  return { empty: 200 };
}
