/**
 * IAM changes: serialized across the cluster, and acknowledged only when all serving processes have loaded them.
 *
 * A document is the stored file of one identity. The directory is a process's in-memory index of all users, groups,
 * policies and credentials. A process announces a change by telling the others which documents to reload.
 */
import { forEachParallel, StorageError, type Clock } from '../../../shared/base/index.js';
import type { Directory } from '../accounts/directory.js';
import { parseDocument, type Document } from '../accounts/documents.js';
import type { IamDocuments, Identities } from '../identities.js';
import { endSessionsBeforeEnabling } from './console-sessions.js';
import { completeRevocations } from './silo-cleanup.js';
import type { Held } from '../../../engine/cluster/index.js';

/**
 * The most documents that a change writes concurrently. Concurrent writes share their messages to the drives and their
 * syncs, but many more than this would delay other requests.
 */
const WRITES_AT_ONCE = 32;
/** The prefixes of the documents that change when a user is removed: groups, access keys and temporary credentials. */
const DEPENDENTS = ['groups/', 'service-accounts/', 'sts/'];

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
  /** Runs steps concurrently, so no two may change the same document. After a failure, no further step is started. */
  each<T>(items: Iterable<T>, step: (item: T) => Promise<void>): Promise<void>;
  /**
   * Makes the other processes load the documents written so far. Without this call, they load all documents of the
   * change when it ends, in any order.
   */
  publish(): Promise<void>;
}

interface ChangesOptions {
  readonly identities: Identities;
  readonly documents: IamDocuments;
  readonly root: string;
  readonly clock: Pick<Clock, 'now'>;
  /** Runs work while no other server changes identities.  */
  readonly exclusively: <T>(work: (lock: Held) => Promise<T>) => Promise<T>;
  /**
   * Finds and loads unannounced changes by other processes, by listing the documents under the prefixes `folders` (by
   * default all). Throws store errors.
   */
  readonly refresh: (folders?: readonly string[]) => Promise<void>;
  /** Loads the changes by other processes without listing the documents. Returns false if it may have missed some. */
  readonly catchUp?: () => Promise<boolean>;
  /**
   * Resolves when all other serving processes have reloaded these documents.
   * @param logged the paths for the change log, which processes read if they miss the notification; by default `paths`
   */
  readonly announce: (paths: readonly string[], logged?: readonly string[]) => Promise<void>;
  /** Throws if the requester of a change may no longer make it. */
  readonly authorize?: () => void;
}

export class Changes {
  constructor(private readonly options: ChangesOptions) {}

  /** The access key of the root user. */
  get root(): string {
    return this.options.root;
  }

  /** A copy of this object that reads and writes through another `IamDocuments`. */
  through(documents: IamDocuments): Changes {
    return new Changes({ ...this.options, documents });
  }

  /**
   * A copy of this object for one requester. `authorize` runs under the lock of each change, so the requester's
   * permissions cannot be revoked between the check and the change.
   */
  authorizedBy(authorize: () => void): Changes {
    return new Changes({ ...this.options, authorize });
  }

  /** The complete directory, once it is loaded. */
  directory(): Promise<Directory> {
    return this.options.identities.whole();
  }

  /**
   * Like `directory`, but first updates the directory from a listing of all documents. That also detects lost
   * documents, which too few drives hold to read them. Throws store errors.
   */
  async latest(): Promise<Directory> {
    await this.options.refresh();
    return this.directory();
  }

  /**
   * Like `directory`, but first updates the group memberships, access keys and temporary credentials. The update is
   * needed because other processes do not announce the temporary credentials that they issue. Throws store errors.
   */
  async latestDependents(): Promise<Directory> {
    await this.#update(DEPENDENTS);
    return this.directory();
  }

  /**
   * Loads the changes of other processes. If `catchUp` cannot name them all, it finds them by listing `folders` (by
   * default all) on the drives.
   */
  async #update(folders: readonly string[] | undefined): Promise<void> {
    await this.directory();
    if ((await this.options.catchUp?.()) !== true) await this.options.refresh(folders);
  }

  /** Like `latest`, but reloads only these documents. The method `unusable` reports those that could not be read. */
  async reloaded(paths: readonly string[]): Promise<Directory> {
    const directory = await this.directory();
    await this.options.identities.learn(paths);
    return directory;
  }

  /**
   * Loads the memberships and credentials that a user's removal must delete, and the user too if this node has missed
   * their creation. Throws store errors.
   */
  async prepareRemoval(user: string): Promise<void> {
    await this.#update((await this.directory()).users.has(user) ? DEPENDENTS : undefined);
  }

  /** The paths of temporary credentials that `latestDependents` lacks because they cannot be read. */
  unreadableTemporary(): readonly string[] {
    return this.options.identities.unreadable('sts/');
  }

  /** Loads the temporary credentials of all processes. Throws a store error if even one of them cannot be read. */
  async #loadTemporary(): Promise<void> {
    await this.#update(['sts/']);
    const [unreadable] = this.unreadableTemporary();
    if (unreadable !== undefined)
      throw new StorageError(
        'read-quorum',
        `The user's earlier sessions cannot be ended: the IAM document ${unreadable} cannot be read; check the drives and retry`,
      );
  }

  /** The paths of stored users, groups, policies and access keys that the directory lacks. Throws store errors. */
  unusable(): Promise<readonly string[]> {
    return this.options.identities.unusable();
  }

  /**
   * Makes all processes reload documents that they could not use: documents that have just become decryptable, or lost
   * documents whose loss an operator has acknowledged.
   */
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
      const unpublished = new Set<string>();
      const publish = (logged: readonly string[]): Promise<void> => {
        const paths = [...unpublished];
        unpublished.clear();
        return announce(paths, logged);
      };
      const change = (path: string, apply: () => Promise<void>): Promise<void> => {
        changed.add(path);
        return identities.change(path, apply).finally(() => unpublished.add(path));
      };
      let temporary: Promise<void> | undefined;
      const loadTemporary = (): Promise<void> => (temporary ??= this.#loadTemporary());
      const draft: Draft = {
        directory,
        root,
        nowMs,
        updatedAt: new Date(nowMs).toISOString(),
        async read(path) {
          const bytes = await documents.read(path);
          return bytes === undefined ? undefined : parseDocument(bytes);
        },
        async write(path, document) {
          await endSessionsBeforeEnabling(draft, path, document, loadTemporary);
          await change(path, () => documents.write(path, Buffer.from(JSON.stringify(document)), lock));
        },
        remove: (path) => change(path, () => documents.remove(path, lock)),
        each: (items, step) => forEachParallel(items, documents.isSerial === true ? 1 : WRITES_AT_ONCE, step),
        publish: () => publish([]),
      };
      try {
        await completeRevocations(draft, identities);
        return await work(draft);
      } finally {
        if (changed.size > 0) await publish([...changed]);
      }
    });
  }
}
