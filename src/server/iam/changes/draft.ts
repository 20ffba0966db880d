/** IAM changes: serialized across the cluster, and acknowledged only when all serving processes have loaded them. */
import type { Clock } from '../../../shared/base/index.js';
import type { Directory } from '../accounts/directory.js';
import { parseDocument, type Document } from '../accounts/documents.js';
import type { IamDocuments, Identities } from '../identities.js';
import { completeRevocations } from './silo-cleanup.js';
import type { Held } from '../../../engine/cluster/index.js';

/** The operations available to a change while it holds the exclusive lock. */
export interface Draft {
  readonly directory: Directory;
  /** The access key of the root user, which has no document. */
  readonly root: string;
  readonly nowMs: number;
  /** The time of the change, as documents carry it. */
  readonly updatedAt: string;
  /** Reads the current version from the drives. */
  read(path: string): Promise<Document | undefined>;
  write(path: string, document: Document): Promise<void>;
  /** Does nothing if the document does not exist. */
  remove(path: string): Promise<void>;
}

interface ChangesOptions {
  readonly identities: Identities;
  readonly documents: IamDocuments;
  readonly root: string;
  readonly clock: Pick<Clock, 'now'>;
  /** Runs work while no other server changes identities.  */
  readonly exclusively: <T>(work: (lock: Held) => Promise<T>) => Promise<T>;
  /** Loads unannounced changes by other processes, by default under all prefixes. Throws store errors. */
  readonly refresh: (folders?: readonly string[]) => Promise<void>;
  /** Resolves when all other serving processes have reloaded these documents. */
  readonly announce: (paths: readonly string[]) => Promise<void>;
  /** Throws if the requester of a change may no longer make it. */
  readonly authorize?: () => void;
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

  /** The same identities, for one requester. `authorize` runs under the lock, where no revocation can overtake it. */
  authorizedBy(authorize: () => void): Changes {
    return new Changes({ ...this.options, authorize });
  }

  /** The complete directory, once it is loaded. */
  directory(): Promise<Directory> {
    return this.options.identities.whole();
  }

  /**
   * Like `directory`, but includes temporary credentials that other processes just issued, which are not announced.
   * Throws store errors.
   */
  async latest(): Promise<Directory> {
    await this.options.refresh();
    return this.directory();
  }

  /**
   * Like `latest`, but only for what ends with a user: memberships, access keys and temporary credentials. Listing all
   * users for each removal would take quadratic time for many removals.
   */
  async latestDependents(): Promise<Directory> {
    await this.options.refresh(['groups/', 'service-accounts/', 'sts/']);
    return this.directory();
  }

  /** Like `latest`, but only for these documents. `unusable` names those that cannot be read. */
  async reloaded(paths: readonly string[]): Promise<Directory> {
    const directory = await this.directory();
    await this.options.identities.learn(paths);
    return directory;
  }

  /** Loads what ends with a user, and the user too if this node has missed their creation. Throws store errors. */
  async prepareRemoval(user: string): Promise<void> {
    await ((await this.directory()).users.has(user) ? this.latestDependents() : this.latest());
  }

  /** The paths of temporary credentials that `latest` lacks because they cannot be read. */
  unreadableTemporary(): readonly string[] {
    return this.options.identities.unreadable('sts/');
  }

  /** The paths of stored users, groups, policies and access keys that the directory lacks. Throws store errors. */
  unusable(): Promise<readonly string[]> {
    return this.options.identities.unusable();
  }

  /** Makes all processes load documents that have only now become decryptable, or whose loss was acknowledged. */
  async found(paths: readonly string[]): Promise<void> {
    if (paths.length === 0) return;
    await Promise.all([this.options.identities.learn(paths), this.options.announce(paths)]);
  }

  /** Resolves when the change is durable and in effect everywhere; writes made before a failure also take effect. */
  async make<T>(work: (draft: Draft) => Promise<T>): Promise<T> {
    const { documents } = this.options;
    const directory = await this.directory();
    const attempt = (through: IamDocuments): Promise<T> => this.#attempt(directory, through, work);
    const result = await (documents.routed?.(attempt) ?? attempt(documents));
    await documents.settled?.();
    return result;
  }

  #attempt<T>(directory: Directory, documents: IamDocuments, work: (draft: Draft) => Promise<T>): Promise<T> {
    const { identities, root, clock, exclusively, announce } = this.options;
    return exclusively(async (lock) => {
      this.options.authorize?.();
      const nowMs = clock.now();
      const changed = new Set<string>();
      const change = (path: string, apply: () => Promise<void>): Promise<void> => {
        changed.add(path);
        return identities.change(path, apply);
      };
      const draft: Draft = {
        directory,
        root,
        nowMs,
        updatedAt: new Date(nowMs).toISOString(),
        async read(path) {
          const bytes = await documents.read(path);
          return bytes === undefined ? undefined : parseDocument(bytes);
        },
        write: (path, document) =>
          change(path, () => documents.write(path, Buffer.from(JSON.stringify(document)), lock)),
        remove: (path) => change(path, () => documents.remove(path, lock)),
      };
      try {
        await completeRevocations(draft, identities);
        return await work(draft);
      } finally {
        if (changed.size > 0) await announce([...changed]);
      }
    });
  }
}
