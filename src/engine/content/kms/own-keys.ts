/**
 * The built-in KMS: static keys that seal (encrypt) and open (decrypt) the data keys stored with objects.
 *
 * Until 2021, MinIO took the static key from MINIO_KMS_MASTER_KEY (`NAME:HEX`). A data key sealed with it is in DARE,
 * MinIO's encryption format, under the key HMAC-SHA256(static key, key name + context).
 *
 * Since 2021, the static key is MINIO_KMS_SECRET_KEY (`NAME:BASE64`, 32 bytes). A data key is sealed by AES-256-GCM
 * under the key HMAC-SHA256(static key, iv), and stored in one of two forms. The binary form is: sealed key | 16 bytes
 * iv | 12 bytes nonce. The other form is a JSON document of the same fields. mts writes JSON, because MinIO releases
 * before May 2024 read only that. The JSON may name ChaCha20-Poly1305 as the cipher instead, whose key is
 * HChaCha20(static key, iv).
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { isStorageError, StorageError, tryParseJson, UsageError } from '../../../shared/base/index.js';
import { openSealed } from '../dare.js';
import { hchacha20 } from './hchacha20.js';
import { contextText, keyMissing, NO_COUNTS, type DataKey, type KeyErrors, type Kms, type KmsContext } from './kms.js';

abstract class OwnKey {
  constructor(
    readonly name: string,
    protected readonly key: Uint8Array,
  ) {}

  /** Throws key-wrong, content-corrupt. */
  abstract open(sealed: Uint8Array, context: KmsContext): Uint8Array;

  abstract make(context: KmsContext): DataKey;

  protected wrong(variable: string, cause: unknown): StorageError {
    return new StorageError(
      'key-wrong',
      `The key ${this.name} of ${variable} is not the one that the object was encrypted with`,
      { cause },
    );
  }
}

class SecretKey extends OwnKey {
  open(sealed: Uint8Array, context: KmsContext): Uint8Array {
    const { cipher, bytes, iv, nonce } = parseCiphertext(sealed);
    const key = cipher === 'aes-256-gcm' ? createHmac('sha256', this.key).update(iv).digest() : hchacha20(this.key, iv);
    const options = { authTagLength: TAG_BYTES };
    const decipher =
      cipher === 'aes-256-gcm'
        ? createDecipheriv(cipher, key, nonce, options)
        : createDecipheriv(cipher, key, nonce, options);
    const text = bytes.subarray(0, bytes.length - TAG_BYTES);
    try {
      decipher.setAAD(Buffer.from(contextText(context)), { plaintextLength: text.length });
      decipher.setAuthTag(bytes.subarray(bytes.length - TAG_BYTES));
      return Buffer.concat([decipher.update(text), decipher.final()]);
    } catch (cause) {
      throw this.wrong('MINIO_KMS_SECRET_KEY', cause);
    }
  }

  make(context: KmsContext): DataKey {
    const plain = randomBytes(KEY_BYTES);
    const iv = randomBytes(IV_BYTES);
    const nonce = randomBytes(NONCE_BYTES);
    const key = createHmac('sha256', this.key).update(iv).digest();
    const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
    cipher.setAAD(Buffer.from(contextText(context)), { plaintextLength: plain.length });
    const bytes = Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
    const document = {
      aead: AES_NAME,
      iv: iv.toString('base64'),
      nonce: nonce.toString('base64'),
      bytes: bytes.toString('base64'),
    };
    return { sealedBy: this.name, plain, sealed: Buffer.from(JSON.stringify(document)) };
  }
}

class MasterKey extends OwnKey {
  open(sealed: Uint8Array, context: KmsContext): Uint8Array {
    try {
      return openSealed(sealed, createHmac('sha256', this.key).update(this.name).update(contextText(context)).digest());
    } catch (cause) {
      throw this.wrong('MINIO_KMS_MASTER_KEY', cause);
    }
  }

  make(): DataKey {
    throw new StorageError(
      'kms-key-missing',
      'MINIO_KMS_MASTER_KEY only decrypts data from old releases: set MINIO_KMS_SECRET_KEY to encrypt new data',
    );
  }
}

/**
 * Holds the newest key and older ones. Drives in use since before 2021 have objects under both MINIO_KMS_MASTER_KEY and
 * MINIO_KMS_SECRET_KEY, usually with the same key name.
 */
class OwnKeys implements Kms {
  readonly name = 'MinIO builtin';
  readonly counts = { ...NO_COUNTS };
  readonly defaultKey: string;
  readonly #openedMs = performance.now();

  /** @param newest seals new data keys */
  constructor(
    private readonly newest: OwnKey,
    private readonly older: readonly OwnKey[],
  ) {
    this.defaultKey = newest.name;
  }

  get uptimeSeconds(): number {
    return (performance.now() - this.#openedMs) / 1000;
  }

  newDataKey(context: KmsContext, keyName = this.defaultKey): DataKey {
    return this.#counted(() => this.#make(context, keyName));
  }

  openDataKey(keyName: string, sealed: Uint8Array, context: KmsContext): Uint8Array {
    return this.#counted(() => this.#open(keyName, sealed, context));
  }

  #counted<T>(operation: () => T): T {
    try {
      const result = operation();
      this.counts.answered++;
      return result;
    } catch (error) {
      this.counts[isStorageError(error) ? 'refused' : 'failed']++;
      throw error;
    }
  }

  #make(context: KmsContext, keyName: string): DataKey {
    if (keyName !== this.defaultKey)
      throw new StorageError(
        'kms-key-unknown',
        `The key "${keyName}" does not exist: the server's key is "${this.defaultKey}".`,
      );
    return this.newest.make(context);
  }

  #open(keyName: string, sealed: Uint8Array, context: KmsContext): Uint8Array {
    const keys = [this.newest, ...this.older];
    if (keyName !== '' && keys.every(({ name }) => name !== keyName))
      throw keyMissing(keyName, `contains the key ${keys.map(({ name }) => `"${name}"`).join(', ')}`);
    let failure: unknown;
    for (const key of keys) {
      try {
        return key.open(sealed, context);
      } catch (error) {
        if (!isStorageError(error, 'key-wrong', 'content-corrupt')) throw error;
        failure ??= error;
      }
    }
    throw failure;
  }

  createKey(keyName: string): void {
    if (keyName === this.defaultKey) throw new StorageError('kms-key-exists', `The key "${keyName}" already exists.`);
    throw new StorageError(
      'kms-unsupported',
      `Creating keys requires a KES server. This server has only the static key "${this.defaultKey}" from ` +
        'MINIO_KMS_SECRET_KEY.',
    );
  }

  listKeys(): readonly string[] {
    return [this.defaultKey];
  }

  check(keyName: string): KeyErrors {
    try {
      this.newDataKey({}, keyName);
      return {};
    } catch (error) {
      if (isStorageError(error)) return { sealing: error };
      throw error;
    }
  }

  status(): ReadonlyMap<string, undefined> {
    return new Map([['127.0.0.1', undefined]]);
  }

  close(): void {
    // Static keys hold no resources.
  }
}

const AES_NAME = 'AES-256-GCM-HMAC-SHA-256';
const TAG_BYTES = 16;
const IV_BYTES = 16;
const NONCE_BYTES = 12;
const KEY_BYTES = 32;

/** The values of MINIO_KMS_SECRET_KEY and MINIO_KMS_MASTER_KEY. */
export interface KmsTexts {
  readonly secret?: string | undefined;
  readonly master?: string | undefined;
}

/** Returns the built-in KMS, or undefined if neither variable is set. Throws a UsageError for an invalid key. */
export function parseKmsKeys({ secret = '', master = '' }: KmsTexts): Kms | undefined {
  const keys: OwnKey[] = [];
  if (secret !== '') {
    const { name, text } = halvesOf(secret);
    const key = Buffer.from(text, 'base64');
    if (name === '' || key.length !== KEY_BYTES)
      throw new UsageError(
        'MINIO_KMS_SECRET_KEY is not a valid key',
        "set it to NAME:KEY, where KEY is 32 bytes in base64; when migrating, use the MinIO server's value",
      );
    keys.push(new SecretKey(name, key));
  }
  if (master !== '') {
    const { name, text } = halvesOf(master);
    if (name === '' || !/^[0-9a-f]{64}$/i.test(text))
      throw new UsageError(
        'MINIO_KMS_MASTER_KEY is not a valid key',
        "set it to the MinIO server's value: NAME:KEY, where KEY is 64 hexadecimal digits",
      );
    keys.push(new MasterKey(name, Buffer.from(text, 'hex')));
  }
  const [newest, ...older] = keys;
  return newest && new OwnKeys(newest, older);
}

function halvesOf(text: string): { readonly name: string; readonly text: string } {
  const colon = text.indexOf(':');
  return { name: text.slice(0, Math.max(0, colon)), text: text.slice(colon + 1) };
}

interface Ciphertext {
  readonly cipher: 'aes-256-gcm' | 'chacha20-poly1305';
  /** The sealed key, including its authentication tag. */
  readonly bytes: Uint8Array;
  readonly iv: Uint8Array;
  readonly nonce: Uint8Array;
}

function parseCiphertext(ciphertext: Uint8Array): Ciphertext {
  const old = parseOld(ciphertext);
  if (old !== undefined) return old;
  const end = ciphertext.length - IV_BYTES - NONCE_BYTES;
  if (end < TAG_BYTES) throw new StorageError('content-corrupt', 'The data key stored with the object is too short');
  return {
    cipher: 'aes-256-gcm',
    bytes: ciphertext.subarray(0, end),
    iv: ciphertext.subarray(end, end + IV_BYTES),
    nonce: ciphertext.subarray(end + IV_BYTES),
  };
}

/**
 * Parses the JSON form of a ciphertext, which mts and older MinIO releases write. Undefined for the binary form. That
 * can begin with `{` and end with `}` by chance, so invalid JSON is not an error.
 */
function parseOld(ciphertext: Uint8Array): Ciphertext | undefined {
  if (ciphertext[0] !== 0x7b || ciphertext.at(-1) !== 0x7d) return undefined;
  const document = tryParseJson(Buffer.from(ciphertext).toString('utf8')) ?? {};
  const { aead, iv, nonce, bytes } = document as Record<string, unknown>;
  const cipher = aead === AES_NAME ? 'aes-256-gcm' : aead === 'ChaCha20Poly1305' ? 'chacha20-poly1305' : undefined;
  if (cipher === undefined || typeof iv !== 'string' || typeof nonce !== 'string' || typeof bytes !== 'string')
    return undefined;
  const parsed = {
    cipher,
    iv: Buffer.from(iv, 'base64'),
    nonce: Buffer.from(nonce, 'base64'),
    bytes: Buffer.from(bytes, 'base64'),
  } as const;
  return parsed.iv.length === IV_BYTES && parsed.nonce.length === NONCE_BYTES && parsed.bytes.length >= TAG_BYTES
    ? parsed
    : undefined;
}
