/** Verifies content against its ETag (MD5), an end-to-end check that the drives' shard hashes cannot replace. */
import { createHash } from 'node:crypto';
import { findName, type ObjectVersion } from '../../../shared/format/index.js';

/** The stored ETag, which is sealed if the object is encrypted. */
export function etagOf({ metaUser }: Pick<ObjectVersion, 'metaUser'>): string {
  return findName(metaUser, 'etag') ?? findName(metaUser, 'md5Sum') ?? '';
}

/** True for an object that CompleteMultipartUpload created. */
export function isMultipart(version: ObjectVersion): boolean {
  return version.parts.length > 1 || etagOf(version).endsWith('-1');
}

/** True if the stored bytes are compressed or encrypted, so that the ETag is not their MD5. */
export function isEncoded({ metaSys }: Pick<ObjectVersion, 'metaSys'>): boolean {
  return [...metaSys.keys()].some((name) => /-(compression$|server-side-encryption-)/i.test(name));
}

/** The check of a version's stored bytes. */
export function etagCheckOf(version: ObjectVersion): EtagCheck {
  const { size, parts } = version;
  return new EtagCheck(isEncoded(version) ? '' : etagOf(version), { version, size, parts });
}

/** The size of the client's content, in total and per part. */
export interface CheckedContent {
  readonly version: Pick<ObjectVersion, 'metaSys'>;
  readonly size: number;
  readonly parts: readonly { readonly size: number }[];
}

/** Hashes an object's bytes as they are read. */
export class EtagCheck {
  readonly #etag: string;
  readonly #partSizes: readonly number[];
  readonly #whole = createHash('md5');
  #part = createHash('md5');
  #partNumber = 0;
  #partLeft: number;

  /** @param etag empty to skip the comparison */
  constructor(etag: string, { version, size, parts: clientParts }: CheckedContent) {
    const parts = /^[0-9a-f]{32}-(\d+)$/.exec(etag)?.[1];
    // Some servers gave single PUTs random ETags ending in -1; multipart uploads have the actual size recorded.
    const isRandom = parts === '1' && findName(version.metaSys, 'x-minio-internal-actual-size') === undefined;
    const isKnown =
      parts === undefined ? /^[0-9a-f]{32}$/.test(etag) : !isRandom && Number(parts) === clientParts.length;
    this.#etag = isKnown ? etag : '';
    this.#partSizes = parts === undefined ? [size] : clientParts.map((part) => part.size);
    this.#partLeft = this.#partSizes[0] ?? 0;
  }

  /** False where the ETag is not an MD5 of the content. Nothing is compared then. */
  get isKnown(): boolean {
    return this.#etag !== '';
  }

  update(bytes: Uint8Array): void {
    if (this.#etag === '') return;
    for (let at = 0; at < bytes.length;) {
      const taken = bytes.subarray(at, at + this.#partLeft);
      this.#part.update(taken);
      at += taken.length;
      this.#partLeft -= taken.length;
      if (this.#partLeft === 0) this.#nextPart();
      if (taken.length === 0 && this.#partNumber >= this.#partSizes.length) return;
    }
  }

  /** True if the content matches or cannot be checked. Call it once, after the last byte. */
  matches(): boolean {
    if (this.#etag === '') return true;
    if (!this.#etag.includes('-')) return this.#part.digest('hex') === this.#etag;
    return `${this.#whole.digest('hex')}-${this.#partSizes.length}` === this.#etag;
  }

  #nextPart(): void {
    if (!this.#etag.includes('-')) return;
    this.#whole.update(this.#part.digest());
    this.#part = createHash('md5');
    this.#partLeft = this.#partSizes[++this.#partNumber] ?? 0;
  }
}
