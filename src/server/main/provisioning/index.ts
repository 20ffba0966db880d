/**
 * Applies the provisioning file that MTS_APPLY_FILE names, before the server reports ready. The file declares buckets,
 * users, policies and so on. Afterwards, the server is compared with the file regularly, and the differences are
 * reported. Only a server with such a file loads this module.
 */
import type { Held } from '../../../engine/cluster/index.js';
import type { Documents, Store } from '../../../engine/store/index.js';
import {
  errorMessage,
  isStorageError,
  pause,
  StorageError,
  UsageError,
  withLimit,
} from '../../../shared/base/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import type { RequestHandler } from '../../../shared/net/index.js';
import * as provision from '../../../shared/provision/index.js';
import type { Difference, ProvisioningFile, Start } from '../../../shared/provision/index.js';
import { isAdminPath, type AdminContext } from '../../admin/index.js';
import { loadLocalClient } from '../../batch/index.js';
import type { Authority } from '../../iam/index.js';
import type { Sites } from '../../sites/index.js';
import { StoppedError } from '../node/stopping.js';
import type { OpenNode, ServerConfig } from '../open-node.js';
import { adoptRecords } from './old-records.js';

/** Nodes of release 0.6 also take this lock while they apply a file. */
const LOCK = 'mts/provisioning.json.lock';
const LOCK_WAIT_MS = 5000;
const RETRY_MS = 1000;
/**
 * How long the server's start waits for a quorum or the KMS in order to apply the file. After that, a deployment that
 * already has data starts serving, and keeps retrying in the background.
 */
const WAIT_MS = 30_000;
/** How long a metrics scrape waits for a comparison of the server with the file. */
const SCRAPE_WAIT_MS = 2000;
/**
 * After a comparison has started, scrapes start no other one for this many times its duration. That limits the share of
 * time spent on comparisons.
 */
const PAUSE_FACTOR = 10;
/** The server is also compared at this interval, so that the log shows a manual change even without scrapes. */
const COMPARE_MS = 10 * 60_000;
const CLIENT = { address: '127.0.0.1', unverifiedAddresses: [], isSecure: true, scheme: 'http' } as const;
const CALLER = { client: CLIENT, headers: { 'user-agent': 'mts-apply', referer: '' } };

interface Tools {
  readonly node: OpenNode;
  readonly store: Store;
  readonly documents: Documents;
  readonly authority: Authority;
  readonly sites: Sites;
  readonly s3: RequestHandler;
  readonly admin: RequestHandler;
}

type Reporter = NonNullable<AdminContext['provisioning']>;

/**
 * True if the error is worth a retry. An internal error or a full drive is not: the entry of the file that ran into it
 * is skipped instead.
 */
function isTemporary(error: unknown): boolean {
  if (error instanceof StoppedError) return true;
  if (isStorageError(error)) return !isStorageError(error, 'state-unreadable', 'drive-full', 'storage-full');
  if (isS3Error(error)) return error.status !== 500 && error.status !== 507 && isTransient(error);
  return error instanceof Error && error.cause !== undefined ? isTemporary(error.cause) : isTransient(error);
}

/** Validates the file, before any drive is opened. Throws UsageError. */
export const prepareProvisioning = async (
  apply: NonNullable<ServerConfig['apply']>,
  stopped: ServerConfig['stopped'],
) => new Provisioning(await provision.readProvisioningFile(apply.path, apply.variables), stopped);

export class Provisioning implements Reporter {
  readonly #closing = new AbortController();
  #tools: Tools | undefined;
  #running: Promise<unknown> = Promise.resolve();
  /** Why the server rejected changes while the file was applied, by entry of the file, such as `user app`. */
  #failures: ReadonlyMap<string, string> = new Map();
  /**
   * The explanation that is reported with each difference from the file: why it exists, or what the next start does.
   */
  #outlook = 'the server is read-only';
  #hasData = false;
  /** Undefined while the server cannot be compared with the file. */
  #differences: readonly Difference[] | undefined;
  #comparing: Promise<void> | undefined;
  #nextComparisonMs = 0;

  constructor(
    private readonly file: ProvisioningFile,
    stopped: ServerConfig['stopped'],
  ) {
    void stopped?.then(() => this.#closing.abort());
  }

  /**
   * Resolves when the server may start serving. Throws StoppedError if the server is stopped first, and UsageError if
   * the deployment has no data yet and the file cannot be applied.
   */
  async apply(tools: Tools): Promise<void> {
    this.#tools = tools;
    const watch = async (serve: () => void): Promise<void> => {
      for (const { signal } = this.#closing; !signal.aborted; await pause(COMPARE_MS, signal)) {
        await this.report({ isFresh: true }).catch((error: unknown) =>
          tools.node.log.warn(`the server cannot be compared with ${this.file.name}`, { reason: errorMessage(error) }),
        );
        this.#nextComparisonMs = 0;
        serve();
      }
    };
    await new Promise<void>((resolve, reject) => {
      this.#running = this.#run(tools, resolve).then(() => watch(resolve).then(resolve), reject);
    });
  }

  async report({ isFresh }: { readonly isFresh: boolean }): ReturnType<Reporter['report']> {
    // A comparison that is already running may have missed the caller's last change.
    if (isFresh) await Promise.allSettled([this.#comparing]).then(() => this.#compare());
    else if (performance.now() >= this.#nextComparisonMs)
      await withLimit(Promise.allSettled([this.#compare()]), SCRAPE_WAIT_MS);
    return { file: this.file.name, differences: this.#differences };
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled([this.#running, this.#comparing]);
  }

  /**
   * Applies the file, and retries after temporary errors.
   * @param stopWaiting lets the server start serving while the retries continue
   */
  async #run(tools: Tools, stopWaiting: () => void): Promise<void> {
    const { name } = this.file;
    const { log, isReadOnly } = tools.node;
    if (isReadOnly) return log.warn(`${name} is not applied, because the server is read-only`);
    const startedMs = performance.now();
    for (let logged = ''; ; await pause(RETRY_MS, this.#closing.signal)) {
      this.#checkRunning();
      try {
        return await this.#connected(tools, (start) => this.#attempt(tools, start));
      } catch (error) {
        this.#checkRunning();
        const reason = errorMessage(error);
        this.#outlook = `the start has not applied it: ${reason}`;
        this.#hasData ||= (await tools.store.listBuckets().catch(() => [])).length > 0;
        if (!isTemporary(error)) {
          if (this.#hasData) return log.error(`${name} was not applied completely`, { reason });
          if (error instanceof UsageError) throw error;
          throw new UsageError(`${name} was not applied: ${reason}`, 'remove the cause, and start the server again');
        }
        if (reason !== logged) log.warn(`waiting to apply ${name}`, { reason });
        logged = reason;
        // Keep waiting after a timeout of the lock, which only means that another node is applying a large file.
        const isOverdue =
          this.#hasData && performance.now() - startedMs > WAIT_MS && !isStorageError(error, 'timed-out');
        if (isOverdue || isStorageError(error, 'primary-unavailable')) stopWaiting();
      }
    }
  }

  #checkRunning(): void {
    if (this.#closing.signal.aborted) throw new StoppedError(`the server stopped while it applied ${this.file.name}`);
  }

  async #attempt({ node: { log, s3 }, documents, sites, store }: Tools, start: Start): Promise<void> {
    const { file, target } = start;
    const isCurrent = await sites.catchUp();
    const accounts = await provision.readIdentities(target);
    const { users, groups, accessKeys } = accounts;
    this.#hasData ||= (await store.listBuckets()).length + users.size + groups.size + accessKeys.size > 0;
    const matches = async (): Promise<boolean> => isCurrent && (await provision.findDifferences(start)).length === 0;
    if (!(await adoptRecords({ documents, file, accounts, rootSecret: s3.secretKey, log, matches }))) {
      this.#outlook = 'since the upgrade, a start changes nothing until the file is edited or matches the server';
      return log.info(`${file.name} is not applied: ${this.#outlook}`);
    }
    try {
      // With site replication, do not plan changes while this site may lack changes of the primary site, because the
      // plan could undo a revocation made there.
      if (!isCurrent) throw new StorageError('primary-unavailable', 'the primary site is unavailable');
      // On a deployment without data, a file that cannot be applied in full stops the server's start: `makePlan` throws
      // for such a file. No client loses access to data that way, and the operator sees the problem at once.
      if (!this.#hasData) await provision.makePlan(target, file);
      this.#hasData = true;
      const { steps, warnings } = (await provision.planStart(start)).plan;
      for (const warning of warnings) log.warn(warning);
      const apply = (lock: Held) => provision.applyAtStart(start, log, () => (this.#checkRunning(), lock.check()));
      // A server that already matches needs neither a lock nor a write quorum.
      if (steps.length > 0) this.#failures = await documents.locked(LOCK, apply, LOCK_WAIT_MS);
      else log.info(`applied ${file.name}: 0 changes`);
      this.#outlook = 'the next start sets it as in the file';
    } catch (error) {
      if (!isStorageError(error, 'timed-out')) await provision.disableAccounts(start, log);
      throw error;
    }
  }

  async #connected({ authority, s3, admin, node }: Tools, work: (start: Start) => Promise<void>): Promise<void> {
    const { localClient } = await loadLocalClient();
    const handler: RequestHandler = (request, response) =>
      (isAdminPath(request.url ?? '') ? admin : s3)(request, response);
    await authority.withOwnCredentials(async (credentials) => {
      const client = localClient(handler, { ...credentials, sessionToken: '' }, CALLER);
      const target = await provision.connect(client, node.s3.accessKey);
      await work({ target, file: this.file, isTemporary }).finally(() => client.transport.close());
    });
  }

  /** Compares the server with the file, and logs the differences that the previous comparison did not find. */
  #compare(): Promise<void> {
    const [tools, { name }, startedMs] = [this.#tools, this.file, performance.now()];
    if (tools === undefined) return Promise.resolve();
    const known = new Set(this.#differences?.map((one) => JSON.stringify(one)));
    let found: readonly Difference[] | undefined;
    return (this.#comparing ??= this.#connected(tools, async (start) => {
      found = await provision.findDifferences(start, this.#outlook, this.#failures);
      for (const difference of found.filter((one) => !known.has(JSON.stringify(one)))) {
        const { subject, advice, command } = provision.resolutionOf(difference, 'ALIAS', name);
        tools.node.log.warn(`${subject} does not match ${name}: ${difference.problem}`, { advice, command });
      }
    }).finally(() => {
      [this.#differences, this.#comparing] = [found, undefined];
      this.#nextComparisonMs = startedMs + (performance.now() - startedMs) * PAUSE_FACTOR;
    }));
  }
}
