/** Server-side encryption headers in requests and responses, including customer-provided keys (SSE-C). */
import { createHash, timingSafeEqual } from 'node:crypto';
import {
  encryptionKind,
  kmsContextText,
  kmsKeyName,
  parseKmsContext,
  type Encryption,
  type KmsContext,
} from '../../../engine/content/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { clientOf } from '../../../shared/net/index.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';

const ALGORITHM = 'x-amz-server-side-encryption';
const KMS_KEY = 'x-amz-server-side-encryption-aws-kms-key-id';
const KMS_CONTEXT = 'x-amz-server-side-encryption-context';
const CUSTOMER = 'x-amz-server-side-encryption-customer-';
const COPY_CUSTOMER = 'x-amz-copy-source-server-side-encryption-customer-';
const KEY_BYTES = 32;

export interface CustomerKey {
  readonly key: Uint8Array;
  /** The base64 MD5 of the key, as the client sent it. */
  readonly md5: string;
}

/**
 * The SSE-C key for reading an object; undefined if the request has none.
 *
 * @param of `source` for the source of a copy
 * @throws S3Error InvalidArgument, InvalidRequest, AccessDenied
 */
export function customerKey(request: RawRequest, of: 'object' | 'source' = 'object'): CustomerKey | undefined {
  const prefix = of === 'source' ? COPY_CUSTOMER : CUSTOMER;
  if (!hasHeaders(request, prefix)) return undefined;
  // Without TLS, an eavesdropper would get the customer's key, and could decrypt every object that uses it.
  if (!clientOf(request.message).isSecure) {
    throw new S3Error(
      'InvalidRequest',
      'Requests specifying Server Side Encryption with Customer provided keys must be made over a secure connection.',
    );
  }
  if (header(request, `${prefix}algorithm`) !== 'AES256') {
    throw new S3Error(
      'InvalidArgument',
      'Requests specifying Server Side Encryption with Customer provided keys must provide a valid encryption algorithm.',
    );
  }
  const text = header(request, `${prefix}key`);
  const md5 = header(request, `${prefix}key-md5`);
  if (text === undefined)
    throw new S3Error(
      'InvalidArgument',
      'Requests specifying Server Side Encryption with Customer provided keys must provide an appropriate secret key.',
    );
  if (md5 === undefined) {
    throw new S3Error(
      'InvalidArgument',
      'Requests specifying Server Side Encryption with Customer provided keys must provide the client calculated MD5 of the secret key.',
    );
  }
  const key = Buffer.from(text, 'base64');
  if (key.length !== KEY_BYTES)
    throw new S3Error('InvalidArgument', 'The secret key was invalid for the specified algorithm.');
  const given = Buffer.from(md5, 'base64');
  const computed = createHash('md5').update(key).digest();
  if (given.length !== computed.length || !timingSafeEqual(given, computed)) {
    throw new S3Error(
      'InvalidArgument',
      'The calculated MD5 hash of the key did not match the hash that was provided.',
    );
  }
  return { key, md5 };
}

/** @throws S3Error BadRequest for a GET or HEAD that requests encryption, as in S3 */
export function refuseEncryptionOnRead(request: RawRequest): void {
  const { headers } = request.message;
  if (
    headers['x-amz-server-side-encryption'] !== undefined ||
    headers['x-amz-server-side-encryption-aws-kms-key-id'] !== undefined
  )
    throw new S3Error('BadRequest');
}

/** How a client wants its object encrypted. */
export type RequestedEncryption = Exclude<Encryption, { kind: 'SSE-C' }> | ({ readonly kind: 'SSE-C' } & CustomerKey);

/** Undefined if the client requests no encryption. @throws S3Error InvalidArgument, InvalidRequest */
export function requestedEncryption(request: RawRequest): RequestedEncryption | undefined {
  const { headers } = request.message;
  if (headers['x-amz-copy-source'] === undefined && hasHeaders(request, COPY_CUSTOMER))
    throw new S3Error('InvalidRequest', 'The encryption parameters are not applicable to this object.');
  const customer = customerKey(request);
  const [algorithm, keyId, context] = [headers[ALGORITHM], headers[KMS_KEY], headers[KMS_CONTEXT]];
  if (algorithm === undefined && keyId === undefined && context === undefined)
    return customer && { kind: 'SSE-C', ...customer };
  if (customer !== undefined) {
    throw new S3Error(
      'InvalidArgument',
      'Server Side Encryption with Customer provided key is incompatible with the encryption method specified',
    );
  }
  if (algorithm === 'aws:kms')
    return { kind: 'SSE-KMS', keyName: header(request, KMS_KEY), context: kmsContext(context) };
  if (keyId === undefined && context === undefined && String(algorithm).toUpperCase() === 'AES256')
    return { kind: 'SSE-S3' };
  throw new S3Error(
    'InvalidArgument',
    `The encryption method is not supported: ${ALGORITHM} must be AES256, or aws:kms where a KMS key or context is named.`,
  );
}

/** @throws S3Error InvalidArgument */
function kmsContext(text: string | string[] | undefined): KmsContext | undefined {
  if (text === undefined) return undefined;
  const context = parseKmsContext(String(text));
  if (context !== undefined) return context;
  throw new S3Error('InvalidArgument', `${KMS_CONTEXT} must be a base64-encoded JSON object with string values.`);
}

function hasHeaders(request: RawRequest, prefix: string): boolean {
  for (const name in request.message.headers) if (name.startsWith(prefix)) return true;
  return false;
}

/**
 * The encryption response headers for an object or upload.
 * @param asked the request's encryption parameters. For SSE-C, their `md5` of the key is returned to the client.
 */
export function encryptionHeaders(
  info: Pick<ObjectInfo, 'metaSys'>,
  asked: object | undefined,
): Record<string, string> {
  switch (encryptionKind(info.metaSys)) {
    case undefined:
      return {};
    case 'SSE-S3':
      return { 'x-amz-server-side-encryption': 'AES256' };
    case 'SSE-KMS': {
      const context = kmsContextText(info.metaSys);
      const id = kmsKeyName(info.metaSys).replace(/^(?!arn:aws:kms:)/, 'arn:aws:kms:');
      return {
        'x-amz-server-side-encryption': 'aws:kms',
        'x-amz-server-side-encryption-aws-kms-key-id': id,
        ...(context === undefined ? {} : { 'x-amz-server-side-encryption-context': context }),
      };
    }
    case 'SSE-C':
      return {
        [`${CUSTOMER}algorithm`]: 'AES256',
        [`${CUSTOMER}key-MD5`]: asked !== undefined && 'md5' in asked ? String(asked.md5) : '',
      };
  }
}
