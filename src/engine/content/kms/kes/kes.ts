/** A KMS backed by a KES server, which seals and unseals data keys without revealing its master keys. */
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { isStorageError, rethrowShortage, StorageError, type StorageErrorCode } from '../../../../shared/base/index.js';
import { contextText, type DataKey, type KeyErrors, type Kms, type KmsContext, type KmsCounts } from '../kms.js';
import { KesServers, messageOf, type KesResponse, type KesServersOptions } from './servers.js';

export interface KesSettings extends KesServersOptions {
  /** The name of the default key. */
  readonly keyName: string;
}

/** Maximum number of cached data keys: about 5 MB. */
const KNOWN_MAX = 10_000;
/**
 * How long a data key is cached. KES caches its master keys for the same time, so an operator who deletes a master key
 * can expect the usual delay until the deletion takes effect here.
 */
const KNOWN_MS = 5 * 60_000;

export class KesKms implements Kms {
  readonly name = 'MinIO KES';
  readonly defaultKey: string;
  /** Data keys by key name, ciphertext and context. Caching promises deduplicates requests in flight. */
  readonly #known = new LRUCache<string, Promise<Uint8Array>>({ max: KNOWN_MAX, ttl: KNOWN_MS });

  private constructor(
    settings: KesSettings,
    private readonly servers: KesServers,
  ) {
    this.defaultKey = settings.keyName;
  }

  /** Sends no request. Throws a UsageError if the settings are invalid. */
  static async open(settings: KesSettings): Promise<KesKms> {
    return new KesKms(settings, await KesServers.open(settings));
  }

  get counts(): KmsCounts {
    return this.servers.counts;
  }

  get uptimeSeconds(): number | undefined {
    return this.servers.uptimeSeconds;
  }

  async newDataKey(context: KmsContext, keyName = this.defaultKey): Promise<DataKey> {
    const bound = contextText(context);
    const answer = await this.#request('generate', keyName, { context: base64(bound) }, 'kms-key-unknown');
    const { plaintext, ciphertext } = valueOf<'plaintext' | 'ciphertext', string>(answer);
    const plain = Buffer.from(plaintext, 'base64');
    this.#known.set(locationOf(keyName, ciphertext, bound), Promise.resolve(plain));
    return { sealedBy: keyName, plain, sealed: Buffer.from(ciphertext, 'base64') };
  }

  openDataKey(sealedBy: string, sealed: Uint8Array, context: KmsContext): Promise<Uint8Array> {
    const keyName = sealedBy === '' ? this.defaultKey : sealedBy;
    const [ciphertext, bound] = [base64(sealed), contextText(context)];
    const location = locationOf(keyName, ciphertext, bound);
    const known = this.#known.get(location);
    if (known !== undefined) return known;
    const asked = this.#open(keyName, { ciphertext, context: base64(bound) });
    this.#known.set(location, asked);
    asked.catch(() => this.#known.delete(location));
    return asked;
  }

  async createKey(keyName: string): Promise<void> {
    await this.#request('create', keyName, undefined, 'name-invalid');
  }

  async listKeys(): Promise<readonly string[]> {
    const answer = await this.servers.request('GET', '/v1/key/list/*');
    if (answer.status !== 200) throw await this.#refusal(answer, 'list', '*', 'name-invalid');
    return valueOf<'names', readonly string[] | null>(answer).names ?? [];
  }

  async check(keyName: string): Promise<KeyErrors> {
    const context = { mts: 'check' };
    let made: DataKey | undefined;
    try {
      made = await this.newDataKey(context, keyName);
      await this.#open(keyName, { ciphertext: base64(made.sealed), context: base64(contextText(context)) });
      return {};
    } catch (error) {
      rethrowShortage(error);
      if (isStorageError(error)) return made === undefined ? { sealing: error } : { opening: error };
      throw error;
    }
  }

  status(): Promise<ReadonlyMap<string, string | undefined>> {
    return this.servers.status();
  }

  close(): Promise<void> {
    return this.servers.close();
  }

  async #open(keyName: string, question: object): Promise<Uint8Array> {
    const answer = await this.#request('decrypt', keyName, question, 'key-wrong');
    return Buffer.from(valueOf<'plaintext', string>(answer).plaintext, 'base64');
  }

  /** @param ifWrong error code to use if the server rejects the request as invalid */
  async #request(
    verb: string,
    keyName: string,
    question: object | undefined,
    ifWrong: StorageErrorCode,
  ): Promise<KesResponse> {
    // Never send an empty or dots-only key name: a URL path that ends in `..`, for example, addresses another KES API.
    const answer = /^\.*$/.test(keyName)
      ? { status: 400, text: '{"message":"the key name is missing"}' }
      : await this.servers.request('POST', `/v1/key/${verb}/${encodeURIComponent(keyName)}`, question);
    if (answer.status === 200) return answer;
    throw await this.#refusal(answer, verb, keyName, ifWrong);
  }

  async #refusal(answer: KesResponse, verb: string, keyName: string, ifWrong: StorageErrorCode): Promise<StorageError> {
    const message = messageOf(answer);
    if (answer.status === 403)
      return new StorageError(
        'kms-denied',
        `The KES server denied access to the key "${keyName}": a KES policy must allow ` +
          `/v1/key/${verb}/${keyName} for the identity ${await this.servers.identity()}.`,
      );
    if (answer.status === 404)
      return new StorageError(
        // For decryption, the key name was stored with an object, so the key existed once and is missing. For the other
        // calls, the name comes from a request or the settings, and may never have existed.
        verb === 'decrypt' ? 'kms-key-missing' : 'kms-key-unknown',
        `The key "${keyName}" does not exist on the KES server.`,
      );
    const code = /exists?$/.test(message) ? 'kms-key-exists' : ifWrong;
    return new StorageError(code, `The KES server rejected the request for the key "${keyName}": ${message}.`);
  }
}

function valueOf<Name extends string, Value>({ text }: KesResponse): Readonly<Record<Name, Value>> {
  try {
    return JSON.parse(text) as Readonly<Record<Name, Value>>;
  } catch (cause) {
    throw new StorageError(
      'kms-away',
      'The KES endpoint returned an invalid response; check that it is a KES server.',
      { cause },
    );
  }
}

const base64 = (bytes: Uint8Array | string): string => Buffer.from(bytes).toString('base64');

/** The cache key of a data key. It is a digest, because the client chooses the context and could make it large. */
const locationOf = (keyName: string, ciphertext: string, bound: string): string =>
  createHash('sha256')
    .update(JSON.stringify([keyName, ciphertext, bound]))
    .digest('base64');
