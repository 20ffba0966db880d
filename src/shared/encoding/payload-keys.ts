/**
 * Reuses the derived keys of encrypted admin bodies, so that a series of calls does not pay for Argon2id each time. A
 * sender keeps its salt for many bodies, each with a new random nonce, and a receiver keeps the keys of recent salts.
 * Someone who has recorded the bodies still needs one derivation for each guess of the secret key.
 */
import { deriveKey, newSalt, sealDefaults, sealPayload, unsealPayload, type SealKind } from './sealed-payload.js';

/**
 * A salt is replaced after this many bodies. Nonces are 64 random bits, so the chance that two bodies with the same
 * salt also share a nonce is 2^-45.
 */
const BODIES_PER_SALT = 1024;
/** The derived keys cached per access key. One is needed for each sender, that is, each node or client process. */
const KEYS_MAX = 32;
const ACCESS_KEYS_MAX = 128;

interface Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
}

export class PayloadKeys {
  /** By kind and salt. */
  readonly #keys = new Map<string, Promise<Uint8Array>>();
  #salt = newSalt();
  #sealedCount = 0;

  constructor(
    readonly secretKey: string,
    private readonly deriveAnew = deriveKey,
  ) {}

  seal(plain: Uint8Array, kind: SealKind = sealDefaults.kind): Promise<Buffer> {
    if (++this.#sealedCount > BODIES_PER_SALT) [this.#salt, this.#sealedCount] = [newSalt(), 1];
    return sealPayload(this.secretKey, plain, { kind, salt: this.#salt, derive: this.#derive });
  }

  /** Throws UnsealError. */
  unseal(sealed: Uint8Array): Promise<Buffer> {
    return unsealPayload(this.secretKey, sealed, this.#derive);
  }

  readonly #derive: typeof deriveKey = (kind, secret, salt) => {
    const name = `${kind} ${Buffer.from(salt).toString('base64')}`;
    const key = this.#keys.get(name) ?? this.deriveAnew(kind, secret, salt);
    key.catch(() => this.#keys.delete(name));
    return remember(this.#keys, name, key, KEYS_MAX);
  };
}

const byAccessKey = new Map<string, PayloadKeys>();

/** Each access key has its own salt, because a common salt would reveal that two of them have the same secret key. */
export function payloadKeysOf({ accessKey, secretKey }: Credentials): PayloadKeys {
  const known = byAccessKey.get(accessKey);
  const keys = known?.secretKey === secretKey ? known : new PayloadKeys(secretKey);
  return remember(byAccessKey, accessKey, keys, ACCESS_KEYS_MAX);
}

/** Evicts the least recently used entry, which is the first of the map. */
function remember<T>(map: Map<string, T>, name: string, value: T, sizeMax: number): T {
  map.delete(name);
  map.set(name, value);
  const [oldest = ''] = map.keys();
  if (map.size > sizeMax) map.delete(oldest);
  return value;
}
