/**
 * The server's durable documents: small objects below `.minio.sys`, read and written whole. Every write takes the lock
 * under which its content was decided, and commits only while that lock is held.
 */
import { orUndefined, StorageError, whileHeld } from '../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import type { Guard, Held, Locker } from '../cluster/index.js';
import { Content, isTransformed, NewContent, openDocument, sealDocument, type DocumentKeys } from '../content/index.js';
import { LOCK_TIMEOUT_MS, searched, underLock, type StoreContext } from './context.js';
import { openObject } from './get.js';
import { listObjects } from './list/list.js';
import type { Body, FinalizeBody, ObjectStore } from './types.js';
import { deleteObject } from './write/delete.js';
import { putObject } from './write/put.js';

const PAGE = 1000;
const LABEL = 'x-amz-meta-label';
const MISSING = ['object-not-found', 'delete-marker'] as const;

interface Codec<T> {
  encode(value: T): Uint8Array;
  /** Returns undefined for a damaged document that may be replaced. */
  decode(bytes: Uint8Array, path: string): T | undefined;
}

interface DocumentStore extends Pick<ObjectStore, 'list' | 'open'> {
  readonly locker: Locker;
  under(guard: Guard): Pick<ObjectStore, 'put' | 'delete'>;
}

/** The methods throw what the store throws. */
export class Documents {
  /**
   * @param keys the keys that encrypt and decrypt documents. Without them, the bytes are read and written as they are.
   * @param encryption how documents are encrypted if there is a KMS. `document`: the bytes are encrypted before they
   * are stored, as MinIO does for IAM and settings. `object`: they are stored as an SSE-S3 object.
   */
  constructor(
    private readonly store: DocumentStore,
    private readonly keys?: DocumentKeys,
    private readonly encryption: 'document' | 'object' = 'document',
  ) {}

  /** The same documents without encryption. */
  get plain(): Documents {
    return new Documents(this.store);
  }

  /** The documents under a prefix, in the order of their paths. The tag changes with every write. */
  async *list(prefix: string): AsyncGenerator<{ path: string; tag: string; changedMs: number; label?: string }, void> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = await this.store.list(SYSTEM_VOLUME, { prefix, delimiter: '', after, limit: PAGE });
      for (const { key, modTimeNs, metaUser } of page.objects) {
        const label = metaUser.get(LABEL);
        const changedMs = Number(modTimeNs / 1_000_000n);
        yield { path: key, tag: String(modTimeNs), changedMs, ...(label !== undefined && { label }) };
      }
      after = page.isTruncated ? page.next : undefined;
    }
  }

  /** The stored bytes, with the time of writing; undefined if the document does not exist. */
  find(path: string): Promise<{ readonly bytes: Uint8Array; readonly modTimeNs: bigint } | undefined> {
    const reading = this.store.open(SYSTEM_VOLUME, path, {}).then(async (object) => {
      const content =
        this.encryption === 'object' && isTransformed(object.info)
          ? await Content.open(object.info, { bucket: SYSTEM_VOLUME, key: path }, { kms: this.keys?.kms })
          : undefined;
      const chunks: Uint8Array[] = [];
      for await (const chunk of content?.read((range) => object.read(range)) ?? object.read())
        chunks.push(Uint8Array.from(chunk));
      return { bytes: Buffer.concat(chunks), modTimeNs: object.info.modTimeNs };
    });
    return orUndefined(reading, ...MISSING);
  }

  /** The decrypted bytes. Undefined if the document does not exist, or if the KMS key that encrypted it is missing. */
  async read(path: string, onFound?: (modTimeNs: bigint) => void): Promise<Uint8Array | undefined> {
    const stored = await this.find(path);
    if (stored !== undefined) onFound?.(stored.modTimeNs);
    return stored && this.#decrypt(stored.bytes, path);
  }

  /** Undefined if the document does not exist. Throws state-unreadable if it cannot be decrypted or decoded. */
  async load<T>(path: string, codec: Pick<Codec<T>, 'decode'>): Promise<T | undefined> {
    const stored = await this.find(path);
    if (stored === undefined) return undefined;
    const bytes = await this.#decrypt(stored.bytes, path);
    if (bytes !== undefined) return codec.decode(bytes, path);
    throw new StorageError(
      'state-unreadable',
      `${SYSTEM_VOLUME}/${path} cannot be decrypted without the KMS key that wrote it`,
    );
  }

  /** Resolves when the document is durable. A listing shows its label, which is never encrypted. */
  async write(path: string, plain: Uint8Array, guard: Guard, label?: string): Promise<void> {
    const kms = this.keys?.kms;
    const bytes = this.encryption === 'document' ? await sealDocument(plain, path, kms) : plain;
    let body: Body = { size: bytes.length, stream: oneChunk(bytes), digests: ['md5'] };
    let finalize: FinalizeBody = (digests) => ({ etag: Buffer.from(digests.get('md5') ?? []).toString('hex') });
    if (this.encryption === 'object') {
      const name = { bucket: SYSTEM_VOLUME, key: path };
      const content = await NewContent.ofObject({ encryption: kms && { kind: 'SSE-S3' } }, name, kms);
      ({ body, finalize } = content.keep(body, finalize));
    }
    const metaUser = new Map([['content-type', 'application/octet-stream']]);
    if (label !== undefined) metaUser.set(LABEL, label);
    await this.store.under(guard).put(SYSTEM_VOLUME, path, body, { metaUser, finalize });
  }

  /** Does nothing if the document does not exist. */
  async remove(path: string, guard: Guard): Promise<void> {
    await orUndefined(this.store.under(guard).delete(SYSTEM_VOLUME, path, {}), ...MISSING);
  }

  /**
   * Runs `work` under a lock.
   * @param name below `.minio.sys`. It must not be a document's path, because writing that document takes the same
   * lock.
   */
  locked<T>(name: string, work: (lock: Held) => Promise<T>, timeoutMs = LOCK_TIMEOUT_MS): Promise<T> {
    return whileHeld(this.store.locker.acquire([`${SYSTEM_VOLUME}/${name}`], 'write', { timeoutMs }), work);
  }

  /**
   * Locks, reads, edits and commits. Nothing is written if `edit` throws, returns `current` itself, or returns
   * undefined.
   */
  update<T, Edited extends T | undefined>(
    path: string,
    codec: Codec<T>,
    edit: (current: T | undefined, lock: Held) => Edited | Promise<Edited>,
    { lockName = `${path}.lock`, timeoutMs = LOCK_TIMEOUT_MS } = {},
  ): Promise<Edited> {
    const work = async (lock: Held): Promise<Edited> => {
      const current = await this.load(path, codec);
      const edited = await edit(current, lock);
      if (edited !== undefined && edited !== current) await this.write(path, codec.encode(edited), lock);
      return edited;
    };
    return this.locked(lockName, work, timeoutMs);
  }

  async #decrypt(bytes: Uint8Array, path: string): Promise<Uint8Array | undefined> {
    return this.keys === undefined || this.encryption === 'object' ? bytes : openDocument(bytes, path, this.keys);
  }
}

/**
 * The documents that the store itself keeps. Writing them does not count as a change of the store's contents, so it
 * does not make the scanner run again.
 */
export function documentsOf(context: StoreContext): Documents {
  const versioning = 'unversioned';
  return new Documents({
    locker: context.locker,
    list: (bucket, options) => listObjects(searched(context), bucket, { ...options, mayHoldDeleteMarkers: false }),
    open: (...request) => openObject(context, ...request),
    under: (guard) => ({
      put: (bucket, key, body, options) =>
        putObject(underLock(context, guard), bucket, key, body, { ...options, versioning }),
      delete: (bucket, key) => deleteObject(underLock(context, guard), bucket, key, { versioning }),
    }),
  });
}

// eslint-disable-next-line @typescript-eslint/require-await -- a body is an async iterable
async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array, void> {
  if (bytes.length > 0) yield bytes;
}
