import { StorageError } from '../../../src/shared/base/index.js';
import type { IamDocuments } from '../../../src/server/iam/index.js';

/** IAM documents in memory. Listing a prefix or reading a path fails while it is in `failing`. */
export class FailingDocuments implements IamDocuments {
  readonly failing = new Set<string>();
  readonly stored = new Map<string, string>();

  async *list(folder: string): AsyncIterable<{ path: string; tag: string }> {
    await this.#access(folder);
    for (const [path, tag] of this.stored) if (path.startsWith(folder)) yield { path, tag };
  }

  async read(path: string): Promise<Uint8Array | undefined> {
    await this.#access(path);
    const text = this.stored.get(path);
    return text === undefined ? undefined : Buffer.from(text);
  }

  write(path: string, bytes: Uint8Array): Promise<void> {
    this.stored.set(path, Buffer.from(bytes).toString());
    return Promise.resolve();
  }

  remove(path: string): Promise<void> {
    this.stored.delete(path);
    return Promise.resolve();
  }

  async #access(path: string): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.failing.has(path)) throw new StorageError('read-quorum', `too few drives for ${path}`);
  }
}
