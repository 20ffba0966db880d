/**
 * The KMS interface. A KMS holds master keys, with which it seals (encrypts) new data keys and opens (decrypts) those
 * stored with objects. Errors are StorageErrors, named here by their codes. A remote KMS throws kms-away if it is
 * unreachable, and kms-denied if this server lacks permission.
 */
import { StorageError } from '../../../shared/base/index.js';

/** Names and values that a data key is bound to. */
export type KmsContext = Readonly<Record<string, string>>;

export interface DataKey {
  /** Name of the KMS key that sealed it. */
  readonly sealedBy: string;
  readonly plain: Uint8Array;
  readonly sealed: Uint8Array;
}

/** Errors from testing a key; neither is set if the key works. */
export interface KeyErrors {
  readonly sealing?: StorageError;
  readonly opening?: StorageError;
}

/** KMS requests by outcome. */
export interface KmsCounts {
  readonly answered: number;
  /** The request was invalid or denied. */
  readonly refused: number;
  readonly failed: number;
}

export const NO_COUNTS: KmsCounts = { answered: 0, refused: 0, failed: 0 };

export interface Kms {
  /** The KMS type, as reported by the admin API. */
  readonly name: string;
  /** The key for requests that specify none. */
  readonly defaultKey: string;
  /** Counted since the KMS was opened. */
  readonly counts: KmsCounts;
  /** The uptime of the longest-running KMS server at the last `status` call; undefined if none reported it. */
  readonly uptimeSeconds: number | undefined;
  /**
   * Generates a data key, in plaintext and sealed for `openDataKey`. Throws kms-key-unknown.
   *
   * @param keyName undefined for the default key
   */
  newDataKey(context: KmsContext, keyName?: string): DataKey | Promise<DataKey>;
  /**
   * Decrypts a data key. Throws key-wrong if it was sealed with another master key or another context, kms-key-missing
   * if the master key is not available, and content-corrupt if `sealed` is malformed.
   *
   * @param keyName the master key's name as stored with the object; empty if none is stored
   */
  openDataKey(keyName: string, sealed: Uint8Array, context: KmsContext): Uint8Array | Promise<Uint8Array>;
  /** Throws kms-key-exists, kms-unsupported, name-invalid. */
  createKey(keyName: string): void | Promise<void>;
  listKeys(): readonly string[] | Promise<readonly string[]>;
  /**
   * Tests a key by sealing and unsealing, bypassing any cache. The KMS's errors are returned, not thrown. It throws if
   * this process lacks file descriptors or memory, because that says nothing about the key.
   */
  check(keyName: string): KeyErrors | Promise<KeyErrors>;
  /**
   * Maps each KMS server's address to the reason why it is unavailable, or to undefined if it is healthy. Rejects only
   * if this process lacks the resources, such as file descriptors, to query a server and has no earlier result for it.
   */
  status(): ReadonlyMap<string, string | undefined> | Promise<ReadonlyMap<string, string | undefined>>;
  close(): void | Promise<void>;
}

/** Throws kms-key-missing. */
export function requireKms(kms: Kms | undefined): Kms {
  if (kms !== undefined) return kms;
  throw new StorageError(
    'kms-key-missing',
    'Server side encryption specified but KMS is not configured: set MINIO_KMS_SECRET_KEY to NAME:KEY, where KEY is 32 bytes in base64.',
  );
}

/** @param state what is wrong with MINIO_KMS_SECRET_KEY, such as `is not set` */
export const keyMissing = (keyName: string, state: string): StorageError =>
  new StorageError(
    'kms-key-missing',
    `The KMS key "${keyName}" is required, but MINIO_KMS_SECRET_KEY ${state}; set it (until 2021: ` +
      `MINIO_KMS_MASTER_KEY) to ${keyName}:KEY, the value that the MinIO server used`,
  );

/** Strips the optional `arn:aws:kms:` prefix from a key name in a request or bucket configuration. */
export const plainKeyName = (name: string): string => name.replace(/^arn:aws:kms:/, '');

/** The context as it is authenticated: JSON without whitespace, with sorted keys and Go's escaping. */
export function contextText(context: KmsContext): string {
  const names = Object.keys(context).sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  return `{${names.map((name) => `${quoted(name)}:${quoted(context[name] ?? '')}`).join(',')}}`;
}

function quoted(text: string): string {
  const escaped = text.replace(/["\\\u0000-\u001f<>&\u2028\u2029]/g, (character) => {
    const short = SHORT_ESCAPES[character];
    return short ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
  return `"${escaped}"`;
}
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
};
