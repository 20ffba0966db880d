/** Converts a form to the equivalent PUT: its fields become the headers, and its file the body. */
import type { IncomingHttpHeaders } from 'node:http';
import { contentTypeOf, KEY_BYTES_MAX } from '../../../shared/base/index.js';
import { parseTagging } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { formatTags } from '../parameters/tag-text.js';
import { plainBody, type UploadBody } from '../request/body.js';
import { Query } from '../request/query.js';
import { header, type Identity, type RawRequest } from '../request/request.js';
import type { AuthContext } from '../signature/sigv4/verify.js';
import { checkPolicy, type SizeRange } from './policy.js';
import type { Form } from './reader.js';
import { authenticateForm, required } from './signature.js';

/**
 * A form does not declare the length of its file, and an object of unknown length cannot be stored inline in xl.meta.
 * So if the whole request is at most this size, the file is buffered first, to learn its length.
 */
const COLLECTED_BYTES_MAX = 256 * 1024;

/** Headers that describe the request itself: its client, source and host name. Form fields cannot override them. */
const ABOUT_THE_REQUEST = [
  'forwarded', 'host', 'referer', 'user-agent', 'x-forwarded-for', 'x-forwarded-proto', 'x-forwarded-scheme', 'x-real-ip',
]; // prettier-ignore

interface FormUpload {
  readonly identity: Identity;
  readonly raw: RawRequest;
  readonly body: UploadBody;
}

/**
 * True for a POST form upload.
 * @throws S3Error MethodNotAllowed if the form's URL has an object key; the key belongs in a form field
 */
export function isForm(request: RawRequest): boolean {
  const { bucket, key, rawQuery } = request.target;
  // A POST to a key with a query is another operation, whose Content-Type is that of the object.
  if (request.method !== 'POST' || bucket === '' || (key !== '' && rawQuery !== '')) return false;
  if (!/^multipart\/form-data\b/i.test(header(request, 'content-type') ?? '')) return false;
  if (key !== '') throw new S3Error('MethodNotAllowed');
  return true;
}

/** @throws S3Error for an invalid signature, a policy violation or missing fields */
export async function acceptForm(raw: RawRequest, form: Form, context: AuthContext): Promise<FormUpload> {
  const { identity, policy } = authenticateForm(form.fields, context);
  // Limit the file name, because fields can repeat `${filename}` many times and so multiply its length.
  if (form.fileName.length > KEY_BYTES_MAX && [...form.fields.values()].some((value) => value.includes('${filename}')))
    throw new S3Error('InvalidArgument', `The file name is longer than ${KEY_BYTES_MAX} characters.`);
  const fields = new Map(
    [...form.fields].map(([name, value]) => [name, value.replaceAll('${filename}', () => form.fileName)]),
  );
  fields.set('bucket', raw.target.bucket);
  const key = required(fields, 'key');
  const range = checkPolicy(policy, fields, context.nowMs);
  // As in MinIO, infer a missing content type from the key, so that uploaded images open as images.
  if (!fields.get('content-type')) fields.set('content-type', contentTypeOf(key));
  const headers = formHeaders(fields, raw.message.headers);
  return {
    identity,
    raw: {
      method: raw.method,
      message: { headers, rawHeaders: Object.entries(headers).flat(), socket: raw.message.socket },
      // The query is dropped, because the form's signature does not cover it.
      target: { ...raw.target, key, query: Query.EMPTY },
    },
    body: await fileBody(form, range),
  };
}

/** Values are latin1 strings, like Node.js headers. */
function formHeaders(fields: ReadonlyMap<string, string>, sent: IncomingHttpHeaders): Record<string, string> {
  // An `authorization` field would make the form look like a request with a signed header.
  const ofFields = [...fields].filter(([name]) => name !== 'authorization' && !ABOUT_THE_REQUEST.includes(name));
  const headers = Object.fromEntries(ofFields.map(([name, value]) => [name, Buffer.from(value).toString('latin1')]));
  const tagging = fields.get('tagging');
  if (tagging !== undefined) headers['x-amz-tagging'] = formatTags(parseTagging(Buffer.from(tagging), 'object'));
  for (const name of ABOUT_THE_REQUEST) {
    const value = sent[name];
    if (value !== undefined) headers[name] = String(value);
  }
  return headers;
}

async function fileBody(form: Form, range: SizeRange): Promise<UploadBody> {
  const file = heldTo(range, form.file);
  const isSmall = form.requestSize !== undefined && form.requestSize <= COLLECTED_BYTES_MAX;
  const bytes = isSmall ? await collect(file) : undefined;
  return plainBody(bytes?.length, () => (bytes === undefined ? file : inOnePiece(bytes)));
}

async function collect(file: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of file) pieces.push(piece);
  return Buffer.concat(pieces);
}

export async function* inOnePiece(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(bytes);
}

async function* heldTo({ min, max }: SizeRange, file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let size = 0;
  for await (const piece of file) {
    size += piece.length;
    if (size > max)
      throw new S3Error('EntityTooLarge', undefined, {
        fields: { ProposedSize: String(size), MaxSizeAllowed: String(max) },
      });
    yield piece;
  }
  if (size < min)
    throw new S3Error('EntityTooSmall', undefined, {
      fields: { ProposedSize: String(size), MinSizeAllowed: String(min) },
    });
}
