/**
 * This process's cache of a deployment's identities: loaded from the drives after startup, looked up if an access key
 * is unknown, and reloaded when another process changes them.
 *
 * A document is the stored file of one identity. An account is a user, an access key or a set of temporary credentials.
 * The directory is a process's in-memory index of all users, groups, policies and credentials. A document is lost if
 * too few drives hold it to read it, although nobody has deleted it.
 */
import {
  errorMessage,
  forEachParallel,
  isStorageError,
  pause,
  StorageError,
  withLimit,
  type Log,
} from '../../shared/base/index.js';
import type { PolicyListener } from '../../shared/policy/index.js';
import { Directory } from './accounts/directory.js';
import { accountOf, parseDocumentOrTombstone, pathOf, type Document } from './accounts/documents.js';
import { sessionPolicyOf } from './accounts/session-token.js';
import { unshared, type Guard } from '../../engine/cluster/index.js';
import { canDeny, isRestricting, readOrLoss, type IamLosses } from './losses.js';

interface Listed {
  readonly path: string;
  readonly tag: string;
}

/** Documents below `.minio.sys/config/iam/`. */
export interface IamDocuments {
  /** Lists the documents under a prefix, unordered. The tag changes with every write. */
  list(folder: string): AsyncIterable<Listed>;
  /** Tells lost documents from deleted ones. If it is absent, every missing document counts as deleted. */
  readonly losses?: IamLosses | undefined;
  /** Decrypts if necessary. Returns undefined if the document or its key is missing. Throws store errors. */
  read(path: string): Promise<Uint8Array | undefined>;
  write(path: string, bytes: Uint8Array, guard: Guard): Promise<void>;
  /** Does nothing if the document does not exist. */
  remove(path: string, guard: Guard): Promise<void>;
  /**
   * Set by site replication, to make a change on the primary site first. It passes `attempt` the documents to write
   * through, and may call it more than once. It is called with no lock held.
   */
  routed?<T>(attempt: (documents: IamDocuments) => Promise<T>): Promise<T>;
  /** True if a change must write one document at a time. */
  readonly isSerial?: boolean;
  /**
   * Reports that the document of new temporary credentials was written. Such a write does not take the cluster-wide
   * lock for IAM changes, so without this report another process that revokes the user's credentials could miss them.
   */
  issued?(path: string): Promise<void>;
  /** Called after a change, with no lock held, before the change is acknowledged. Never rejects. */
  settled?(): Promise<void>;
}

/** The prefixes of the documents without which no permissions can be evaluated. */
const RIGHTS = ['policies/', 'groups/', 'policydb/groups/'];
/**
 * The prefixes of accounts and their policy attachments, in loading order. An account is loaded after the documents
 * that it depends on: its policy attachments and its parent user.
 */
const ACCOUNTS = ['policydb/users/', 'policydb/sts-users/', 'users/', 'service-accounts/', 'sts/'];

const READ_AT_ONCE = 32;
const RETRY_MS = 1000;
/** How long a request waits for identities that are still being read. */
const READY_MS = 10_000;
/** How long an admin call waits for all identities to be read. */
const WHOLE_MS = 60_000;
/** Limits concurrent lookups, so that guessing access keys does not cause a drive read for every guess. */
const LOOKS_MAX = 16;
/**
 * The tag of a document that was loaded without a listing. It matches no listed tag, so the next refresh reads the
 * document or detects its deletion.
 */
const UNLISTED = 'unlisted';

export class Identities {
  readonly #directory = new Directory();
  readonly #closing = new AbortController();
  /** The read in progress for each path. Reads of one document are serialized, so that the latest one wins. */
  readonly #readings = new Map<string, Promise<boolean>>();
  readonly #tags = new Map<string, string>();
  #hasRights = false;
  #rights: Promise<void> | undefined;
  #all: Promise<void> | undefined;
  #isComplete = false;
  /** Set while the KMS cannot decrypt the documents. That may last, so requests fail instead of waiting. */
  #locked: StorageError | undefined;
  #looks = 0;
  /** Documents whose latest reload failed. */
  readonly #unreadable = new Set<string>();
  /** Documents that this process is writing. */
  readonly #changing = new Set<string>();
  /** Documents that were found but did not load. They are invalid, need another key, or have been deleted since. */
  readonly #ignored = new Set<string>();

  constructor(
    private readonly documents: IamDocuments,
    private readonly log: Log,
    private readonly onPolicy?: PolicyListener,
  ) {}

  /** Throws not-initialized until policies and groups are loaded. Accounts may still be missing: `look` finds them. */
  directory(): Directory {
    if (!this.#hasRights) throw notRead();
    return this.#directory;
  }

  /** Resolves when `directory` is usable; throws not-initialized on timeout. */
  async ready(): Promise<void> {
    void this.load();
    if (!this.#hasRights && this.#locked !== undefined) throw this.#locked;
    await withLimit(this.#rights ?? Promise.resolve(), READY_MS);
    this.directory();
  }

  /** The complete directory. Throws not-initialized if loading takes too long. */
  async whole(): Promise<Directory> {
    if (this.#locked !== undefined) throw this.#locked;
    await withLimit(this.load(), WHOLE_MS);
    if (!this.#isComplete) throw notRead();
    return this.#directory;
  }

  /** Starts loading, once. Resolves when all documents are read, or the server closes. Never rejects. */
  load(): Promise<void> {
    this.#rights ??= this.#loadWithRetry(RIGHTS).then(() => void (this.#hasRights = !this.#closing.signal.aborted));
    return (this.#all ??= this.#rights
      .then(() => this.#loadWithRetry(ACCOUNTS))
      .then(() => void (this.#isComplete = !this.#closing.signal.aborted)));
  }

  /**
   * Looks up an unknown access key on the drives and returns true if it is found: another server may have created it,
   * or loading may not have reached it yet.
   */
  async look(accessKey: string): Promise<boolean> {
    // The access key becomes part of a path. With an empty, `.` or `..` segment, that path could name another document.
    if (accessKey.split('/').some((part) => part === '' || part === '.' || part === '..')) return false;
    if (this.#looks >= LOOKS_MAX && this.#isComplete) return false;
    this.#looks++;
    try {
      const paths = [pathOf.user(accessKey), pathOf.accessKey(accessKey), pathOf.temporary(accessKey)];
      const stored = await Promise.all(paths.map((path) => this.documents.read(path)));
      const found = stored.map((bytes) => bytes && parseDocumentOrTombstone(bytes)).filter((one) => one !== undefined);
      if (found.length === 0) return false;
      // Load the policy attachments and the parent user before the account. Concurrent requests are authorized as soon
      // as the account is in the directory, and would otherwise miss a Deny.
      for (const user of new Set(found.map((document) => accountOf(document, accessKey)?.parent || accessKey))) {
        await Promise.all(
          [pathOf.attachedToUser(user), pathOf.attachedToOutsider(user)].map((path) => this.#learn(path)),
        );
        if (user !== accessKey) await this.#learn(pathOf.user(user));
      }
      return (await Promise.all(paths.map((path) => this.#learn(path)))).includes(true);
    } finally {
      this.#looks--;
    }
  }

  /** True if the account certainly does not exist, which is known only once all accounts are read. */
  lacks(accessKey: string): boolean {
    return this.#isComplete && this.#directory.account(accessKey) === undefined;
  }

  /** The paths under a prefix whose latest reload failed. */
  unreadable(folder: string): readonly string[] {
    return [...this.#unreadable].filter((path) => path.startsWith(folder));
  }

  /** The stored documents that the directory lacks, except temporary credentials. Throws store errors. */
  async unusable(): Promise<readonly string[]> {
    await this.whole();
    const suspects = new Set([...this.#ignored, ...this.#unreadable]);
    const stored = [...this.#directory.losses].flatMap(([path, loss]) => (loss === 'lost' ? path : []));
    for (const folder of [...RIGHTS, ...ACCOUNTS]) {
      if (folder === 'sts/' || ![...suspects].some((path) => path.startsWith(folder))) continue;
      for await (const { path } of this.documents.list(folder)) if (suspects.has(path)) stored.push(path);
    }
    return stored;
  }

  /** Resolves when the document is durable and loaded in this process. */
  async keep(path: string, document: Document): Promise<void> {
    await this.documents.write(
      path,
      Buffer.from(JSON.stringify(document)),
      unshared('the access key is new and random'),
    );
    await Promise.all([this.#learn(path), this.documents.issued?.(path)]);
    await this.documents.settled?.();
  }

  /** Reloads changed documents. Never rejects: an unreadable account is evicted and looked up on its next use. */
  learn(paths: readonly string[]): Promise<void> {
    return this.#reload(paths);
  }

  /** Like `learn`, and also reads the documents whose latest reload failed, or that this process is writing. */
  reload(paths: readonly string[]): Promise<void> {
    return this.#reload([...new Set([...paths, ...this.#unreadable, ...this.#changing])]);
  }

  /**
   * Runs a write and then reloads the document. It reloads after a failure too, because a failed write may have reached
   * the drives. For the same reason, `reload` includes the document while the write is in progress.
   */
  async change(path: string, write: () => Promise<void>): Promise<void> {
    this.#changing.add(path);
    await write().finally(() => this.learn([path]).then(() => this.#changing.delete(path)));
  }

  /** @param listed the tags of a listing that preceded this call */
  async #reload(paths: readonly string[], listed?: ReadonlyMap<string, string>): Promise<void> {
    await forEachParallel(paths, READ_AT_ONCE, async (path) => {
      try {
        await this.#learn(path, listed?.get(path));
      } catch (error) {
        if (path.endsWith('/identity.json')) this.#directory.learn(path, undefined);
        this.#tags.set(path, UNLISTED);
        if (this.#unreadable.has(path)) return;
        this.#unreadable.add(path);
        this.log.warn(`the changed IAM document ${path} cannot be read; it will be retried`, {
          path,
          reason: errorMessage(error),
        });
      }
    });
  }

  /** Detects and loads unannounced changes under these prefixes. Returns their paths. Throws store errors. */
  async refresh(only?: readonly string[]): Promise<readonly string[]> {
    await this.whole();
    const folders = only ?? [...RIGHTS, ...ACCOUNTS];
    // Only a full refresh scans the drives for lost documents. A partial one must be cheap, because it can run before
    // every removal of a user, so it detects the loss only of documents that this process already knows.
    if (only === undefined) await this.documents.losses?.scan(canDeny);
    const listed = new Map<string, string>();
    const gone = new Set([...this.#tags.keys()].filter((path) => folders.some((folder) => path.startsWith(folder))));
    for (const folder of folders) {
      for await (const { path, tag } of only === undefined ? this.#list(folder, true) : this.documents.list(folder)) {
        gone.delete(path);
        if (tag === '' || this.#tags.get(path) !== tag) listed.set(path, tag);
      }
    }
    for (const path of gone) this.#tags.set(path, UNLISTED);
    const changed = [...listed.keys(), ...gone];
    await this.#reload(changed, listed);
    return changed;
  }

  close(): void {
    this.#closing.abort();
  }

  /** Reads all documents under the prefixes, retrying until it succeeds. */
  async #loadWithRetry(folders: readonly string[]): Promise<void> {
    const { signal } = this.#closing;
    let said = '';
    while (!signal.aborted) {
      try {
        if (folders === RIGHTS) await this.documents.losses?.scan(canDeny);
        for (const folder of folders) await this.#read(folder);
        this.#locked = undefined;
        return;
      } catch (error) {
        this.#locked = isStorageError(error, 'kms-away', 'kms-denied') ? error : undefined;
        const reason = errorMessage(error);
        if (reason !== said && !signal.aborted)
          this.log.warn('IAM data cannot be read yet; only the root user can authenticate', { reason });
        said = reason;
        await pause(RETRY_MS, signal);
      }
    }
  }

  async *#list(folder: string, isRefresh = false): AsyncGenerator<Listed, void> {
    const { losses } = this.documents;
    yield* losses !== undefined && isRestricting(folder)
      ? await losses.list(folder, isRefresh)
      : this.documents.list(folder);
  }

  async #read(folder: string): Promise<void> {
    await forEachParallel(this.#list(folder), READ_AT_ONCE, async ({ path, tag }) => {
      this.#tags.set(path, tag);
      if (!(await this.#learn(path)) && tag !== '')
        this.log.warn(`the IAM document ${path} cannot be read and is ignored`, { path });
    });
  }

  /** Returns false if the document is missing or unusable. Records `tag` only once the document is read. */
  #learn(path: string, tag?: string): Promise<boolean> {
    const before = this.#readings.get(path) ?? Promise.resolve(false);
    const reading = before
      .catch(() => false)
      .then(async () => {
        // A missing document may be lost, rather than absent, if it existed before or the first listing is not
        // complete.
        const isSuspect = tag === '' || this.#tags.has(path) || !this.#isComplete;
        const { bytes, loss } = await readOrLoss(this.documents, path, isSuspect);
        const isUsable = this.#directory.learn(path, bytes === undefined ? undefined : parseDocumentOrTombstone(bytes));
        this.#directory.setLoss(path, loss === 'settled' ? undefined : loss);
        this.#unreadable.delete(path);
        if (tag === undefined) this.#trackUnlisted(path, bytes !== undefined || this.#directory.losses.has(path));
        else this.#tags.set(path, tag);
        if (isUsable || loss !== undefined || !this.#tags.has(path)) this.#ignored.delete(path);
        else this.#ignored.add(path);
        if (isUsable) this.#reportPolicy(path);
        return isUsable;
      });
    this.#readings.set(path, reading);
    const done = (): void => {
      if (this.#readings.get(path) === reading) this.#readings.delete(path);
    };
    reading.then(done, done);
    return reading;
  }

  /**
   * Tracks a document that was read without a listing. A tag from an earlier listing is kept, so that the next
   * `refresh` still returns the path as changed. Its caller passes such paths on to the node's worker processes, which
   * have their own caches.
   */
  #trackUnlisted(path: string, exists: boolean): void {
    if ((this.#tags.get(path) ?? UNLISTED) !== UNLISTED) return;
    if (exists) this.#tags.set(path, UNLISTED);
    else this.#tags.delete(path);
  }

  #reportPolicy(path: string): void {
    if (this.onPolicy === undefined) return;
    const name = path.slice(path.indexOf('/') + 1, path.lastIndexOf('/'));
    if (path === pathOf.policy(name))
      this.onPolicy(`policy ${JSON.stringify(name)}`, this.#directory.policy(name)?.document);
    else if (path === pathOf.accessKey(name) || path === pathOf.temporary(name))
      this.onPolicy(
        `the policy of access key ${JSON.stringify(name)}`,
        sessionPolicyOf(this.#directory.account(name)?.sessionToken ?? ''),
        path === pathOf.temporary(name) ? 'session' : undefined,
      );
  }
}

const notRead = (): StorageError =>
  new StorageError('not-initialized', 'IAM data has not been loaded from the drives yet');
