/** Bodies that contain secrets: JSON or text, encrypted with the requester's secret key. */
import { sealPayload, UnsealError, unsealPayload } from '../wire/index.js';
import type { AdminResponse, AdminRequest } from './context.js';
import { parseJson, SchemaError, validate, type defineSchema } from '../schema/index.js';
import { AdminError } from './errors.js';

/** The largest encrypted body: 256 KiB plus the encryption overhead. */
const SEALED_BYTES_MAX = 262_272;
const PLAIN_BYTES_MAX = 256 * 1024;

export type Members = Readonly<Record<string, unknown>>;

/** Throws XMinioAdminConfigBadJSON if the body is not a JSON object or is encrypted with another key. */
export const readSealed = async (request: AdminRequest): Promise<Members> =>
  parseMembers(await readSealedText(request));

/** Throws XMinioAdminConfigBadJSON if the body is encrypted with another key. */
export async function readSealedText(request: AdminRequest): Promise<string> {
  const body = await request.body(SEALED_BYTES_MAX);
  if (request.secretKey === undefined) return body.toString('utf8');
  try {
    return Buffer.from(await unsealPayload(request.secretKey, body)).toString('utf8');
  } catch (error) {
    if (!(error instanceof UnsealError)) throw error;
    throw new AdminError(
      'XMinioAdminConfigBadJSON',
      'The request body is not encrypted with the secret key that signed the request.',
    );
  }
}

/** The body of a call that carries no secrets. */
export const readPlainBytes = (request: AdminRequest): Promise<Buffer> => request.body(PLAIN_BYTES_MAX);

/** As `readSealed`, for calls whose bodies hold no secrets. */
export const readPlain = async (request: AdminRequest): Promise<Members> => parseMembers(await readPlainBytes(request));

export const sealedJson = (request: AdminRequest, value: unknown): Promise<AdminResponse> =>
  sealedText(request, JSON.stringify(value));

export async function sealedText(request: AdminRequest, text: string): Promise<AdminResponse> {
  const { secretKey } = request;
  if (secretKey === undefined) return { bytes: Buffer.from(text), contentType: 'application/json' };
  return { bytes: await sealPayload(secretKey, Buffer.from(text)), contentType: 'application/octet-stream' };
}

/** Throws XMinioAdminConfigBadJSON. */
export function parseMembers(json: string | Uint8Array): Members {
  const value = asBadJson(() => parseJson(json));
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new AdminError('XMinioAdminConfigBadJSON');
  return value as Members;
}

/** Throws XMinioAdminConfigBadJSON for a wrong type or an unknown field. */
export const validMembers = <Output>(schema: ReturnType<typeof defineSchema<Output>>, members: Members): Output =>
  asBadJson(() => validate(schema, members));

function asBadJson<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    throw new AdminError('XMinioAdminConfigBadJSON', `Invalid JSON document: ${error.message}`);
  }
}

/** Returns undefined if the field is missing or empty. Throws XMinioAdminConfigBadJSON if it is not a string. */
export function textIn(members: Members, name: string): string | undefined {
  const value = members[name];
  if (value === undefined || value === null || value === '') return undefined;
  if (typeof value !== 'string') throw new AdminError('XMinioAdminConfigBadJSON', `"${name}" must be a string.`);
  return value;
}

export function textsIn(members: Members, name: string): readonly string[] {
  const value = members[name] ?? [];
  if (!Array.isArray(value) || !value.every((item) => typeof item === 'string'))
    throw new AdminError('XMinioAdminConfigBadJSON', `"${name}" must be a list of strings.`);
  return value;
}

/** Throws XMinioAdminInvalidArgument if the parameter is missing. */
export function requiredParameter({ query }: AdminRequest, name: string): string {
  const value = query.get(name) ?? '';
  if (value === '') throw new AdminError('XMinioAdminInvalidArgument', `The parameter "${name}" is missing.`);
  return value;
}

/** Accepts `enabled`, `disabled` and the spellings of older clients. Throws XMinioAdminInvalidArgument. */
export function isEnabledBy(status: string): boolean {
  if (status === 'enabled' || status === 'on') return true;
  if (status === 'disabled' || status === 'off') return false;
  throw new AdminError('XMinioAdminInvalidArgument', 'The status must be "enabled" or "disabled".');
}
