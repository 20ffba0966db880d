/**
 * Who has the keys of the server: it seals data keys with them, and opens those that are kept with objects. One that is asked over the
 * network throws kms-away where it does not answer, and kms-denied where this server may not do what is wanted.
 */
import { StorageError } from '../../base/index.js';

/** Names and values that a data key is bound to. */
export type KmsContext = Readonly<Record<string, string>>;

export interface DataKey {
  /** Of the key that sealed it. */
  readonly sealedBy: string;
  readonly plain: Uint8Array;
  readonly sealed: Uint8Array;
}

/** What does not work of a key; neither where it is as it should be. */
export interface KeyErrors {
  readonly sealing?: StorageError;
  readonly opening?: StorageError;
}

/** Questions to the servers of a KMS, by what became of them. */
export interface KmsCounts {
  readonly answered: number;
  /** The question was wrong, or not allowed. */
  readonly refused: number;
  readonly failed: number;
}

export const NO_COUNTS: KmsCounts = { answered: 0, refused: 0, failed: 0 };

export interface Kms {
  /** Of its kind, as clients of the admin API know it. */
  readonly name: string;
  /** The key of whoever names none. */
  readonly defaultKey: string;
  /** Since it was opened. */
  readonly counts: KmsCounts;
  /** Of the longest-running server at the last `status` call; undefined if none reported it. */
  readonly uptimeSeconds: number | undefined;
  /**
   * A new data key, and what `openDataKey` opens to it. Throws kms-key-unknown.
   *
   * @param keyName undefined for the default key
   */
  newDataKey(context: KmsContext, keyName?: string): DataKey | Promise<DataKey>;
  /**
   * Throws key-wrong where the data key was sealed with another key, or for another object; kms-key-missing, content-corrupt.
   *
   * @param keyName as it is kept with the object; empty where none is
   */
  openDataKey(keyName: string, sealed: Uint8Array, context: KmsContext): Uint8Array | Promise<Uint8Array>;
  /** Throws kms-key-exists, kms-unsupported, name-invalid. */
  createKey(keyName: string): void | Promise<void>;
  listKeys(): readonly string[] | Promise<readonly string[]>;
  /** Seals something with a key and opens it again, whatever is known already. Never throws StorageErrors. */
  check(keyName: string): KeyErrors | Promise<KeyErrors>;
  /** Why a server of its does not serve, by its address; undefined where it does. Never rejects. */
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

/** @param state of MINIO_KMS_SECRET_KEY: `is not set` */
export const keyMissing = (keyName: string, state: string): StorageError =>
  new StorageError(
    'kms-key-missing',
    `The KMS key "${keyName}" is required, but MINIO_KMS_SECRET_KEY ${state}; set it (until 2021: ` +
      `MINIO_KMS_MASTER_KEY) to ${keyName}:KEY, the value that the MinIO server used`,
  );

/** As clients and buckets name a key: with or without `arn:aws:kms:` before it. */
export const plainKeyName = (name: string): string => name.replace(/^arn:aws:kms:/, '');

/** The context as it is authenticated: JSON without blanks, names in order, escaped as Go does. */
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
