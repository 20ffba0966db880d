/**
 * The client certificate for a KES server, which identifies clients by public key. The certificate is read from files
 * or generated from an API key.
 *
 * An API key is `kes:v1:` followed by the base64 of a zero byte and a 32-byte Ed25519 seed. The generated certificate
 * is self-signed with that Ed25519 key.
 */
import { createHash, createPrivateKey, createPublicKey, randomBytes, sign, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { errorMessage, UsageError } from '../../../../shared/base/index.js';

export type Credentials =
  | { readonly apiKey: string }
  | { readonly certFile: string; readonly keyFile: string; readonly password: string | undefined };

/** A certificate and its private key, both in PEM format. */
export interface ClientIdentity {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  readonly passphrase?: string;
}

const HOUR_MS = 3_600_000;
/** Validity of a certificate generated from an API key. servers.ts generates a new one long before it expires. */
const VALID_MS = 90 * 24 * HOUR_MS;

/** Throws a UsageError if the API key is invalid or the files cannot be used. */
export async function clientIdentity(credentials: Credentials): Promise<ClientIdentity> {
  return 'apiKey' in credentials ? identityOfApiKey(credentials.apiKey) : identityOfFiles(credentials);
}

/** The identity by which KES policies refer to the certificate's holder. */
export function fingerprint({ cert }: ClientIdentity): string {
  const key = new X509Certificate(cert).publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(key).digest('hex');
}

async function identityOfFiles({
  certFile,
  keyFile,
  password,
}: Extract<Credentials, { certFile: string }>): Promise<ClientIdentity> {
  try {
    const [cert, key] = await Promise.all([readFile(certFile), readFile(keyFile)]);
    const identity = { cert, key, ...(password !== undefined && { passphrase: password }) };
    createSecureContext(identity);
    return identity;
  } catch (error) {
    throw new UsageError(
      `MINIO_KMS_KES_CERT_FILE (${certFile}) and MINIO_KMS_KES_KEY_FILE (${keyFile}) cannot be used: ${errorMessage(error)}`,
      'both must be PEM files, and the key must match the certificate; if the key is encrypted, set ' +
        'MINIO_KMS_KES_KEY_PASSWORD',
    );
  }
}

function identityOfApiKey(text: string): ClientIdentity {
  const bytes = Buffer.from(text.replace(/^kes:v1:/, ''), 'base64');
  if (bytes.length !== 33 || bytes[0] !== 0)
    throw new UsageError(
      'MINIO_KMS_KES_API_KEY is not a valid API key',
      'set it to the API key printed by `kes identity new`: kes:v1: followed by 44 characters',
    );
  const key = createPrivateKey({
    key: Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), bytes.subarray(1)]),
    format: 'der',
    type: 'pkcs8',
  });
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const content = sequence(
    der(0x02, Buffer.concat([Buffer.of(1), randomBytes(15)])),
    ED25519,
    NAME,
    sequence(time(Date.now() - HOUR_MS), time(Date.now() + VALID_MS)),
    NAME,
    publicKey,
  );
  const certificate = sequence(content, ED25519, der(0x03, Buffer.concat([Buffer.of(0), sign(null, content, key)])));
  return {
    cert: new X509Certificate(certificate).toString(),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
  };
}

/** Encodes an ASN.1 value with its tag and length; all values here are below 64 KiB. */
function der(tag: number, content: Uint8Array): Buffer {
  const { length } = content;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

const sequence = (...members: readonly Uint8Array[]): Buffer => der(0x30, Buffer.concat(members));

/** Encodes an ASN.1 UTCTime: `YYMMDDHHMMSSZ`. */
const time = (ms: number): Buffer =>
  der(
    0x17,
    Buffer.from(
      `${new Date(ms)
        .toISOString()
        .replace(/[-:T]|\..*/g, '')
        .slice(2)}Z`,
    ),
  );

const ED25519 = sequence(der(0x06, Buffer.of(0x2b, 0x65, 0x70)));
/** CN=mts; the name is not used for identification. */
const NAME = sequence(der(0x31, sequence(der(0x06, Buffer.of(0x55, 0x04, 0x03)), der(0x0c, Buffer.from('mts')))));
