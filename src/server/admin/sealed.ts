/**
 * Reads and writes the bodies of admin calls. A body that contains secrets is "sealed": encrypted with a key that is
 * derived from the requester's secret key. That derivation is slow by design, so it is queued.
 */
import { isRecord, Slots } from '../../shared/base/index.js';
import { ownTurn, S3Error } from '../s3/index.js';
import {
  checkJsonSize,
  documentText,
  parseJson,
  payloadKeysOf,
  SchemaError,
  UnsealError,
  validate,
  type defineSchema,
} from '../../shared/encoding/index.js';
import type { AdminResponse, AdminRequest } from './context.js';
import { AdminError, invalidArgument } from './errors.js';

/** The largest encrypted body: 256 KiB plus the encryption overhead. */
const SEALED_BYTES_MAX = 262_272;
const PLAIN_BYTES_MAX = 256 * 1024;

/** How many calls of one user may wait for a key derivation. */
const WAITING_MAX = 64;

/** The queue of key derivations of each user. A user runs one at a time, so that no user can delay other users much. */
const derivations = new Map<string, Slots>();
/**
 * Calls that have already been queued once, to decrypt their request. They skip the queue when they encrypt their
 * response, because a call that may have changed data must not fail with SlowDown.
 */
const admitted = new WeakSet<AdminRequest>();

/** Throws SlowDown. */
async function derivingKey<T>(request: AdminRequest, work: () => Promise<T>): Promise<T> {
  if (admitted.has(request)) return work();
  admitted.add(request);
  const { user } = request.who;
  const refusal = (): Error =>
    new S3Error('SlowDown', `${WAITING_MAX} encrypted admin calls of this user are waiting; retry later.`);
  const slots = derivations.get(user) ?? new Slots(1, { waitingMax: WAITING_MAX, refusal });
  derivations.set(user, slots);
  try {
    return await slots.run(() => {
      if (request.message.socket.destroyed) throw new S3Error('IncompleteBody', 'The client disconnected.');
      return work();
    });
  } finally {
    if (slots.isIdle) derivations.delete(user);
  }
}

export type Members = Readonly<Record<string, unknown>>;

/** Throws XMinioAdminConfigBadJSON if the body is not a JSON object or is encrypted with another key. */
export const readSealed = async (request: AdminRequest): Promise<Members> =>
  parseMembers(await readSealedText(request));

/** Throws XMinioAdminConfigBadJSON if the body is encrypted with another key. */
export async function readSealedText(request: AdminRequest): Promise<string> {
  const body = await request.body(SEALED_BYTES_MAX);
  const { secretKey } = request;
  if (secretKey === undefined) return body.toString('utf8');
  try {
    const keys = payloadKeysOf({ accessKey: request.who.accessKey, secretKey });
    const plain = await derivingKey(request, () => keys.unseal(body));
    await ownTurn();
    request.confirm();
    return plain.toString('utf8');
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
  const keys = payloadKeysOf({ accessKey: request.who.accessKey, secretKey });
  return {
    bytes: await derivingKey(request, () => keys.seal(Buffer.from(text))),
    contentType: 'application/octet-stream',
  };
}

/** A JSON body that may be large, not yet parsed. Throws XMinioAdminConfigBadJSON if parsing it would cost too much. */
export async function readLargeJson(request: AdminRequest, sizeMax: number): Promise<Buffer> {
  const body = await request.body(sizeMax);
  asBadJson(() => checkJsonSize(documentText(body)));
  return body;
}

/** Throws XMinioAdminConfigBadJSON. */
export function parseMembers(json: string | Uint8Array): Members {
  const value = asBadJson(() => parseJson(json));
  if (!isRecord(value)) throw new AdminError('XMinioAdminConfigBadJSON');
  return value;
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
  if (value === '') throw invalidArgument(`The parameter "${name}" is missing.`);
  return value;
}

/** Accepts `enabled`, `disabled` and the spellings of older clients. Throws XMinioAdminInvalidArgument. */
export function isEnabledBy(status: string): boolean {
  if (status === 'enabled' || status === 'on') return true;
  if (status === 'disabled' || status === 'off') return false;
  throw invalidArgument('The status must be "enabled" or "disabled".');
}
