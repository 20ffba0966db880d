/** SSH public keys (RFC 4253, 5656 and 8709), and their lines as in an `authorized_keys` file. */
import { createHash, createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto';

export interface SshKeyLine {
  readonly type: string;
  readonly key: KeyObject;
  /** As `ssh-keygen -l` prints it. */
  readonly fingerprint: string;
  readonly comment: string;
}

/** The curve's size in bits for an ECDSA key or signature type, such as `ecdsa-sha2-nistp256`; otherwise 0. */
export const curveBits = (name: string): number => Number(/^ecdsa-sha2-nistp(256|384|521)$/.exec(name)?.[1] ?? 0);

/**
 * Reads the fields that follow the key type in a key's binary encoding. Throws if they are invalid or the type is not
 * supported.
 */
export const readSshKey = (type: string, nextField: () => Buffer): KeyObject =>
  createPublicKey({ format: 'jwk', key: readJwk(type, nextField) });

function readJwk(type: string, nextField: () => Buffer): JsonWebKey {
  const field = (): string => nextField().toString('base64url');
  if (type === 'ssh-ed25519') return { kty: 'OKP', crv: 'Ed25519', x: field() };
  if (type === 'ssh-rsa') return { kty: 'RSA', e: field(), n: field() };
  const bits = curveBits(type);
  if (bits === 0 || nextField().toString() !== `nistp${bits}`) throw new Error('the key type is not supported');
  const point = nextField().subarray(1);
  const half = point.length >> 1;
  return { kty: 'EC', crv: `P-${bits}`, x: point.toString('base64url', 0, half), y: point.toString('base64url', half) };
}

/**
 * Parses `TYPE BASE64 [COMMENT]`. Returns undefined for any other line. That includes a line with options such as
 * `from=`, because the server would not enforce them.
 */
export function parseKeyLine(line: string): SshKeyLine | undefined {
  const [type = '', encoded = '', ...words] = line.trim().split(/\s+/);
  const blob = Buffer.from(encoded, 'base64');
  let offset = 0;
  const nextField = (): Buffer => blob.subarray(offset + 4, (offset += 4 + blob.readUInt32BE(offset)));
  try {
    if (nextField().toString() !== type) return undefined;
    const key = readSshKey(type, nextField);
    const fingerprint = `SHA256:${createHash('sha256').update(blob).digest('base64').replace('=', '')}`;
    return offset === blob.length ? { type, key, fingerprint, comment: words.join(' ') } : undefined;
  } catch {
    return undefined;
  }
}
