/** Small system documents below `.minio.sys/`, read and written whole, and encrypted if the server has a key. */
import { isStorageError, type OuterLock } from '../../../shared/base/index.js';
import { openDocument, sealDocument, sealOf, type DocumentKeys } from '../../../engine/content/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { sealPayload } from '../../../shared/encoding/index.js';
import type { Store } from '../../../engine/store/index.js';

const PAGE = 1000;

type DocumentStore = Pick<Store, 'list' | 'open' | 'put' | 'delete'>;

interface DocumentEntry {
  readonly path: string;
  readonly tag: string;
  readonly changedMs: number;
}

export class SystemDocuments {
  constructor(
    private readonly store: DocumentStore,
    private readonly keys: DocumentKeys,
  ) {}

  /** Lists the documents under a prefix. The tag changes with every write. */
  async *list(prefix: string): AsyncGenerator<DocumentEntry, void> {
    let after = '';
    for (;;) {
      const page = await this.store.list(SYSTEM_VOLUME, { prefix, delimiter: '', after, limit: PAGE });
      for (const { key, modTimeNs } of page.objects) {
        yield { path: key, tag: String(modTimeNs), changedMs: Number(modTimeNs / 1_000_000n) };
      }
      if (!page.isTruncated || page.next === undefined) return;
      after = page.next;
    }
  }

  /** Returns undefined if the document or its key is missing. Throws store errors. */
  async read(path: string): Promise<Uint8Array | undefined> {
    const stored = await this.readStored(path);
    return stored && openDocument(stored, path, this.keys);
  }

  /** Re-encrypts the documents under a prefix that use the previous root credentials. Returns their paths. */
  async reseal(prefix: string): Promise<readonly string[]> {
    const { rootCredential } = this.keys;
    const resealed: string[] = [];
    if (rootCredential === undefined) return resealed;
    for await (const { path } of this.list(prefix)) {
      const stored = await this.readStored(path);
      if (stored === undefined || sealOf(stored) !== 'root credential') continue;
      if ((await openDocument(stored, path, { rootCredential })) !== undefined) continue;
      const opened = await openDocument(stored, path, this.keys);
      if (opened === undefined) continue;
      await this.writePlain(path, await sealPayload(rootCredential, opened));
      resealed.push(path);
    }
    return resealed;
  }

  /** Resolves when it is durable. */
  async write(path: string, bytes: Uint8Array, outerLock?: OuterLock): Promise<void> {
    await this.writePlain(path, await sealDocument(bytes, path, this.keys.kms), outerLock);
  }

  /** Reads without decrypting; undefined if the document does not exist. */
  async readStored(path: string): Promise<Uint8Array | undefined> {
    try {
      const chunks: Uint8Array[] = [];
      for await (const chunk of (await this.store.open(SYSTEM_VOLUME, path, {})).read())
        chunks.push(Uint8Array.from(chunk));
      return Buffer.concat(chunks);
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }

  /** Stores the bytes as they are, even if there is a KMS. */
  async writePlain(path: string, bytes: Uint8Array, outerLock?: OuterLock): Promise<void> {
    const stream = (async function* () {
      await Promise.resolve();
      yield bytes;
    })();
    await this.store.put(
      SYSTEM_VOLUME,
      path,
      { size: bytes.length, stream, digests: ['md5'] },
      {
        outerLock,
        metaUser: new Map([['content-type', 'application/octet-stream']]),
        finalize: (digests) => ({ etag: Buffer.from(digests.get('md5') ?? []).toString('hex') }),
      },
    );
  }

  /** Does nothing if the document does not exist. */
  async remove(path: string, outerLock?: OuterLock): Promise<void> {
    try {
      await this.store.delete(SYSTEM_VOLUME, path, { outerLock });
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }
}

const isMissing = (error: unknown): boolean =>
  isStorageError(error, 'object-not-found', 'delete-marker', 'bucket-not-found');
