/**
 * Encodes uploads for storage: the counterpart of `../read/content.ts`. A new object is stored unchanged, compressed,
 * encrypted, or compressed and then encrypted. Its ETag and checksum cover the original bytes, and are stored encrypted
 * if the object is.
 */
import { StorageError, type FeedProgress } from '../../../shared/base/index.js';
import type { DigestValues } from '../../../shared/hash/index.js';
import { CHECKSUM_RECORD_KEY } from '../../../shared/format/index.js';
import { openedSize, sealedSize } from '../dare.js';
import { isCompressed, S2 } from '../content-info.js';
import type { Kms } from '../kms/kms.js';
import {
  encryptionKind,
  isEncryptedInParts,
  openObjectKey,
  partKey,
  type ContentKeys,
  type ObjectName,
} from '../object-key.js';
import { CompressedStream } from './compressed-stream.js';
import { newObjectKey, type Encryption } from './object-key.js';
import { sealValue } from './packages.js';
import { SealedStream, type ClientBytes } from './sealed-stream.js';

/** How a new object is stored; unchanged if both fields are omitted. */
export interface ContentEncoding {
  readonly encryption?: Encryption | undefined;
  readonly isCompressed?: boolean;
}

/** Metadata stored with an object or a part. */
interface ContentMetadata {
  readonly etag: string;
  /** True if `etag` was taken over from the object's copy on another server. Clients must see the same ETag here. */
  readonly isEtagForeign?: boolean;
  readonly metaSys?: ReadonlyMap<string, Uint8Array>;
}

/** Called with the digests and size of the original bytes. */
type Finalize<V extends ContentMetadata> = (digests: DigestValues, size: number) => V;

/** The bytes to store, and the callback that produces their metadata. */
export interface EncodedContent<V extends ContentMetadata> {
  readonly body: ClientBytes & {
    readonly clientSize?: number | undefined;
    readonly input?: () => FeedProgress | undefined;
  };
  readonly finalize: Finalize<V & { readonly clientSize?: number; readonly index?: Uint8Array }>;
}

/** Metadata that marks an object whose parts each have their own encryption key. Its value is empty. */
const ENCRYPTED_IN_PARTS = 'X-Minio-Internal-Encrypted-Multipart';
/** Metadata with a compressed object's original size. */
const ACTUAL_SIZE = 'X-Minio-Internal-actual-size';
const COMPRESSED = ['X-Minio-Internal-compression', Buffer.from(S2)] as const;

type Metadata = ReadonlyMap<string, Uint8Array>;

export class NewContent {
  /** @param metaSys describes the encoding; empty if the content is stored unchanged */
  private constructor(
    readonly metaSys: Metadata,
    private readonly objectKey: Uint8Array | undefined,
    private readonly isCiphertext = false,
  ) {}

  /** For bytes that another server encrypted with the sealed key in `metaSys`. They are stored unchanged. */
  static ofCiphertext(metaSys: Metadata): NewContent {
    return new NewContent(metaSys, undefined, true);
  }

  /** For a new object. Throws kms-key-missing, kms-key-unknown. */
  static async ofObject(keeping: ContentEncoding, name: ObjectName, kms: Kms | undefined): Promise<NewContent> {
    const mark = keeping.isCompressed === true ? [COMPRESSED] : [];
    if (keeping.encryption === undefined) return new NewContent(new Map(mark), undefined);
    const { metaSys, objectKey } = await newObjectKey(keeping.encryption, name, kms);
    return new NewContent(new Map([...metaSys, ...mark]), objectKey);
  }

  /** For a new multipart upload. Throws kms-key-missing, kms-key-unknown. */
  static async ofUpload(keeping: ContentEncoding, name: ObjectName, kms: Kms | undefined): Promise<NewContent> {
    const { metaSys, objectKey } = await NewContent.ofObject(keeping, name, kms);
    return objectKey === undefined
      ? new NewContent(metaSys, undefined)
      : new NewContent(new Map([...metaSys, [ENCRYPTED_IN_PARTS, new Uint8Array()]]), objectKey);
  }

  /**
   * For a multipart upload in progress. Throws kms-key-missing, customer-key-missing, key-wrong, content-unknown,
   * content-corrupt.
   */
  static async resumeUpload(metaSys: Metadata, name: ObjectName, keys: ContentKeys): Promise<NewContent> {
    const kind = encryptionKind(metaSys);
    return new NewContent(metaSys, kind && (await openObjectKey(kind, metaSys, name, keys)));
  }

  /**
   * Wraps an upload's bytes and its `finalize` callback so that they yield the bytes and the metadata to store.
   * @param partNumber set for a part of a multipart upload
   */
  keep<V extends ContentMetadata>(bytes: ClientBytes, finalize: Finalize<V>, partNumber?: number): EncodedContent<V> {
    if (this.isCiphertext) return this.#keepCiphertext(bytes, finalize, partNumber);
    const { objectKey } = this;
    const compressed = isCompressed(this)
      ? new CompressedStream(bytes, { isPadded: objectKey !== undefined })
      : undefined;
    const packed = compressed === undefined ? bytes : { size: undefined, stream: compressed, digests: [] };
    const sealed = objectKey && new SealedStream(packed, this.#keyOf(objectKey, partNumber));
    // The first stage, which reads the original bytes, computes the digests.
    const reader = compressed ?? sealed;
    if (reader === undefined) return { body: bytes, finalize };
    return {
      body: {
        size: packed.size === undefined ? undefined : sealedSize(packed.size),
        clientSize: bytes.size,
        stream: sealed ?? packed.stream,
        digests: [],
        input: () => reader.feed,
      },
      finalize: () => {
        const { size } = reader;
        const bodyMetadata = finalize(reader.digests, size);
        const index = compressed?.index;
        return {
          ...bodyMetadata,
          clientSize: size,
          etag: this.#storedEtag(bodyMetadata),
          ...(index && { index: objectKey === undefined ? index : sealValue(objectKey, 'compression-index', index) }),
          ...(partNumber === undefined && {
            metaSys: new Map([
              ...this.metaSys,
              ...this.sealed(bodyMetadata.metaSys),
              ...(compressed === undefined ? [] : [[ACTUAL_SIZE, Buffer.from(String(size))] as const]),
            ]),
          }),
        };
      },
    };
  }

  #keepCiphertext<V extends ContentMetadata>(
    bytes: ClientBytes,
    finalize: Finalize<V>,
    partNumber: number | undefined,
  ): EncodedContent<V> {
    return {
      body: bytes,
      finalize: (digests, size) => ({
        ...finalize(digests, size),
        clientSize: plaintextSize(size),
        // Replace the metadata from `finalize`: its checksum covers the ciphertext, and says nothing about the object.
        ...(partNumber === undefined && { metaSys: this.metaSys }),
      }),
    };
  }

  /**
   * Encrypts the ETag if the object is encrypted. Clients get the original value back only with SSE-S3, so with other
   * kinds an ETag from another server, which must not change, is stored unencrypted.
   */
  #storedEtag({ etag, isEtagForeign }: ContentMetadata): string {
    const { objectKey, metaSys } = this;
    const staysOpen = objectKey === undefined || (isEtagForeign === true && encryptionKind(metaSys) !== 'SSE-S3');
    return staysOpen ? etag : sealEtag(objectKey, etag);
  }

  #keyOf(objectKey: Uint8Array, partNumber: number | undefined): Uint8Array {
    return partNumber !== undefined && isEncryptedInParts(this.metaSys) ? partKey(objectKey, partNumber) : objectKey;
  }

  /** Returns the metadata to store: the checksum of an encrypted object is encrypted too. */
  sealed(metaSys: Metadata = new Map()): Metadata {
    const { objectKey } = this;
    const record = metaSys.get(CHECKSUM_RECORD_KEY);
    if (objectKey === undefined || record === undefined) return metaSys;
    return new Map([...metaSys, [CHECKSUM_RECORD_KEY, sealValue(objectKey, 'object-checksum', record)]]);
  }
}

/** Throws size-mismatch. */
function plaintextSize(ciphertextSize: number): number {
  try {
    return openedSize(ciphertextSize);
  } catch (cause) {
    throw new StorageError('size-mismatch', `${ciphertextSize} bytes is not a valid size of encrypted content`, {
      cause,
    });
  }
}

/** Encrypts an MD5 ETag; any other ETag, which comes from another server, stays unencrypted. */
function sealEtag(objectKey: Uint8Array, etag: string): string {
  return /^[0-9a-f]{32}$/.test(etag)
    ? sealValue(objectKey, 'SSE-etag', Buffer.from(etag, 'hex')).toString('hex')
    : etag;
}
