/**
 * The public keys with which a built-in user logs in to SFTP. They are a field of the user's own document, so they
 * cannot outlive the user, whichever server deletes or replaces it.
 */
import { shortened, StorageError } from '../../../shared/base/index.js';
import { pathOf } from '../accounts/documents.js';
import { parseKeyLine } from '../accounts/ssh-keys.js';
import type { Draft } from './draft.js';
import { userOf } from './known.js';

const KEYS_MAX = 32;
const LINE_BYTES_MAX = 4096;
const RSA_BITS_MIN = 2048;

function refuse(message: string): never {
  throw new StorageError('name-invalid', message);
}

/** Throws name-invalid. No message quotes the line, which could be a private key. */
function checkedFingerprint(line: string): string {
  if (Buffer.byteLength(line) > LINE_BYTES_MAX || /(?!\t)\p{Cc}/u.test(line))
    refuse(`An SSH public key must be one line of at most ${LINE_BYTES_MAX} bytes, without control characters`);
  const { key, fingerprint } =
    parseKeyLine(line) ??
    refuse(
      'An SSH public key must be Ed25519, ECDSA or RSA, as TYPE BASE64 [COMMENT] without options; use a .pub file',
    );
  const { modulusLength = Infinity, publicExponent = 3n } = key.asymmetricKeyDetails ?? {};
  if (modulusLength < RSA_BITS_MIN || publicExponent < 3n)
    refuse(`An RSA key must have at least ${RSA_BITS_MIN} bits and an exponent of at least 3`);
  return fingerprint;
}

/** Throws name-invalid. */
export function checkSshKeys(lines: readonly string[]): void {
  if (lines.length > KEYS_MAX) refuse(`A user can have at most ${KEYS_MAX} SSH public keys; remove one first`);
  for (const line of lines) checkedFingerprint(line);
}

/** A key that the user already has gets the new comment. */
export function addSshKey(draft: Draft, user: string, line: string): Promise<void> {
  const lines = [...keysExcept(draft, user, checkedFingerprint(line)), line];
  checkSshKeys(lines);
  return write(draft, user, lines);
}

export function removeSshKey(draft: Draft, user: string, fingerprint: string): Promise<void> {
  const lines = keysExcept(draft, user, fingerprint);
  if (lines.length === (userOf(draft, user).sshKeys ?? []).length)
    refuse(`The user ${user} has no SSH public key with the fingerprint ${JSON.stringify(shortened(fingerprint))}`);
  return write(draft, user, lines);
}

const keysExcept = (draft: Draft, user: string, fingerprint: string): readonly string[] =>
  (userOf(draft, user).sshKeys ?? []).filter((line) => parseKeyLine(line)?.fingerprint !== fingerprint);

async function write(draft: Draft, user: string, sshKeys: readonly string[]): Promise<void> {
  const path = pathOf.user(user);
  await draft.write(path, { ...(await draft.read(path)), sshKeys, updatedAt: draft.updatedAt });
}
