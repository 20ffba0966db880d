/**
 * A replica of an SSE-C object. Neither server has the customer's key, so the source sends the stored ciphertext, and
 * the sealed object key in headers. The target stores both unchanged.
 */
import { CHECKSUM_RECORD_KEY } from '../../../shared/format/index.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';

const SEALED_KEY = 'x-minio-replication-server-side-encryption-sealed-key';
const IV = 'x-minio-replication-server-side-encryption-iv';
const SEAL_ALGORITHM = 'x-minio-replication-server-side-encryption-seal-algorithm';
/** Marks a multipart object. The header's value is empty. */
const MULTIPART = 'x-minio-replication-encrypted-multipart';
const CHECKSUM = 'x-minio-replication-ssec-crc';

const SEAL_ALGORITHMS = ['DAREv2-HMAC-SHA256', 'DARE-SHA256'];
const STORED_PREFIX = 'X-Minio-Internal-Server-Side-Encryption-';

/** The internal metadata that makes the ciphertext readable with the customer's key. */
export type SealedReplica = ReadonlyMap<string, Uint8Array>;

export function namesSealedKey({ message: { headers } }: RawRequest): boolean {
  return headers[SEALED_KEY] !== undefined || headers[IV] !== undefined || headers[SEAL_ALGORITHM] !== undefined;
}

/** Undefined if the request has no sealed key. @throws S3Error InvalidArgument if it is incomplete */
export function sealedReplica(request: RawRequest): SealedReplica | undefined {
  if (!namesSealedKey(request)) return undefined;
  const algorithm = header(request, SEAL_ALGORITHM) ?? '';
  if (!SEAL_ALGORITHMS.includes(algorithm))
    throw new S3Error('InvalidArgument', `${SEAL_ALGORITHM} must be ${SEAL_ALGORITHMS.join(' or ')}.`);
  const metaSys = new Map<string, Uint8Array>([
    [`${STORED_PREFIX}Sealed-Key`, Buffer.from(base64Header(request, SEALED_KEY, 64))],
    [`${STORED_PREFIX}Iv`, Buffer.from(base64Header(request, IV, 32))],
    [`${STORED_PREFIX}Seal-Algorithm`, Buffer.from(algorithm)],
  ]);
  if (request.message.headers[MULTIPART] !== undefined)
    metaSys.set('X-Minio-Internal-Encrypted-Multipart', new Uint8Array());
  if (header(request, CHECKSUM) !== undefined)
    metaSys.set(CHECKSUM_RECORD_KEY, Buffer.from(base64Header(request, CHECKSUM), 'base64'));
  return metaSys;
}

function base64Header(request: RawRequest, name: string, byteCount?: number): string {
  const text = header(request, name) ?? '';
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text && bytes.length === (byteCount ?? bytes.length)) return text;
  throw new S3Error(
    'InvalidArgument',
    `${name} must be base64${byteCount === undefined ? '' : ` of ${byteCount} bytes`}.`,
  );
}
