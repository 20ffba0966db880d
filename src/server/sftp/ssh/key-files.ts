/** Reads the key files that `--sftp` names. The exported functions throw a UsageError for an unusable file. */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { ParsedKey } from 'ssh2';
import { UsageError } from '../../../shared/base/index.js';
import { documentText } from '../../../shared/encoding/index.js';
import { sshString, uint32 } from '../data-types.js';
import { parseKeyLine } from '../../iam/index.js';

const FILE_BYTES_MAX = 64 * 1024;

async function readLines(option: string, file: string): Promise<string[]> {
  try {
    const bytes = await buffer(createReadStream(file, { end: FILE_BYTES_MAX }));
    if (bytes.length > FILE_BYTES_MAX) throw new Error('it is larger than 64 KiB');
    return documentText(bytes)
      .split(/[\r\n]/)
      .flatMap((line) => line.trim() || []);
  } catch (error) {
    throw new UsageError(`--sftp ${option}=${file} cannot be read: ${(error as Error).message}`);
  }
}

export async function readHostKey(file: string): Promise<ParsedKey> {
  const { utils } = (await import('ssh2')).default;
  const text = (await readLines('ssh-private-key', file)).join('\n');
  const key: ParsedKey | Error | undefined = utils.parseKey(fromPkcs8(text) ?? text);
  if (key === undefined || key instanceof Error || !key.isPrivateKey())
    throw new UsageError(
      `--sftp ssh-private-key=${file} is not a private key without a passphrase`,
      "use an Ed25519, ECDSA or RSA key in OpenSSH or PEM format, such as from ssh-keygen -t ed25519 -N ''",
    );
  return key;
}

/**
 * Converts a private key as OpenSSL writes it (PKCS #8) to a format that ssh2 reads, because MinIO accepts such keys.
 * Undefined if the key cannot be parsed.
 */
function fromPkcs8(text: string): string | undefined {
  try {
    const key = createPrivateKey(text);
    if (key.asymmetricKeyType === 'ed25519') return openSshEd25519(key);
    return key.export({ format: 'pem', type: key.asymmetricKeyType === 'ec' ? 'sec1' : 'pkcs1' }).toString();
  } catch {
    return undefined;
  }
}

/** Encodes an Ed25519 private key in OpenSSH's format, which is described in OpenSSH's PROTOCOL.key. */
function openSshEd25519(key: KeyObject): string {
  const { x = '', d = '' } = key.export({ format: 'jwk' });
  const [point, seed] = [Buffer.from(x, 'base64url'), Buffer.from(d, 'base64url')];
  const publicPart = Buffer.concat(['ssh-ed25519', point].map(sshString));
  const [checkNumbers, padding] = [Buffer.alloc(8), Buffer.of(1, 2, 3, 4, 5)];
  const secret = [Buffer.concat([seed, point]), ''].map(sshString);
  const parts = [publicPart, Buffer.concat([checkNumbers, publicPart, ...secret, padding])].map(sshString);
  const head = [Buffer.from('openssh-key-v1\0'), ...['none', 'none', ''].map(sshString), uint32(1)];
  const label = 'OPENSSH PRIVATE KEY';
  return `-----BEGIN ${label}-----\n${Buffer.concat([...head, ...parts]).toString('base64')}\n-----END ${label}-----`;
}

export async function readAuthorities(file: string): Promise<KeyObject[]> {
  const lines = (await readLines('trusted-user-ca-key', file)).filter((line) => !line.startsWith('#'));
  const keys = lines.flatMap((line) => parseKeyLine(line.replace(/^cert-authority\s+/, ''))?.key ?? []);
  if (keys.length === 0 || keys.length < lines.length)
    throw new UsageError(
      `--sftp trusted-user-ca-key=${file} must have one Ed25519, ECDSA or RSA public key on each line`,
      "use the CA's .pub file",
    );
  return keys;
}
