/** Changes of identities: one at a time in a whole cluster, and answered only when all that serve know. */
import type { Clock } from '../../base/index.js';
import type { Directory } from '../accounts/directory.js';
import { parseDocument, type Document } from '../accounts/documents.js';
import type { IamDocuments, Identities } from '../identities.js';

/** What a change may do while nobody else changes anything. */
export interface Draft {
  readonly directory: Directory;
  /** The access key of the root user, who is written nowhere. */
  readonly root: string;
  readonly nowMs: number;
  /** The time of the change, as documents carry it. */
  readonly updatedAt: string;
  /** As it is on the drives now. */
  read(path: string): Promise<Document | undefined>;
  write(path: string, document: Document): Promise<void>;
  /** Harmless where there is none. */
  remove(path: string): Promise<void>;
}

interface ChangesOptions {
  readonly identities: Identities;
  readonly documents: IamDocuments;
  readonly root: string;
  readonly clock: Pick<Clock, 'now'>;
  /** Runs work while no other server changes identities. */
  readonly exclusively: <T>(work: () => Promise<T>) => Promise<T>;
  /** Reads what others changed without a word of it. */
  readonly refresh: () => Promise<void>;
  /** Resolves when all other processes that answer have read these documents again. */
  readonly announce: (paths: readonly string[]) => Promise<void>;
}

export class Changes {
  constructor(private readonly options: ChangesOptions) {}

  /** The access key of the root user. */
  get root(): string {
    return this.options.root;
  }

  /** The same identities, changed through other documents. */
  through(documents: IamDocuments): Changes {
    return new Changes({ ...this.options, documents });
  }

  /** All that is known, once it has been read. */
  directory(): Promise<Directory> {
    return this.options.identities.whole();
  }

  /** The same with temporary credentials that others gave just now: nobody is told of those. */
  async latest(): Promise<Directory> {
    await this.options.refresh();
    return this.directory();
  }

  /** Has everybody read documents that can be opened only now. */
  async found(paths: readonly string[]): Promise<void> {
    if (paths.length === 0) return;
    await Promise.all([this.options.identities.learn(paths), this.options.announce(paths)]);
  }

  /** Resolves when the change is durable and counts everywhere; what was written before a failure counts too. */
  async make<T>(work: (draft: Draft) => Promise<T>): Promise<T> {
    const { identities, documents, root, clock, exclusively, announce } = this.options;
    const directory = await this.directory();
    const result = await exclusively(async () => {
      const nowMs = clock.now();
      const changed = new Set<string>();
      const change = async (path: string, apply: () => Promise<void>): Promise<void> => {
        changed.add(path);
        await apply();
        await identities.learn([path]);
      };
      try {
        return await work({
          directory,
          root,
          nowMs,
          updatedAt: new Date(nowMs).toISOString(),
          async read(path) {
            const bytes = await documents.read(path);
            return bytes === undefined ? undefined : parseDocument(bytes);
          },
          write: (path, document) => change(path, () => documents.write(path, Buffer.from(JSON.stringify(document)))),
          remove: (path) => change(path, () => documents.remove(path)),
        });
      } finally {
        if (changed.size > 0) await announce([...changed]);
      }
    });
    await documents.settled?.();
    return result;
  }
}
