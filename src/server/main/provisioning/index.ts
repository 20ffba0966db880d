/** Applies the file of MTS_APPLY_FILE before the server reports ready. Only a server with such a file loads this. */
import type { Documents, Store } from '../../../engine/store/index.js';
import { errorMessage, isStorageError, pause, UsageError, withLimit } from '../../../shared/base/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import type { RequestHandler } from '../../../shared/net/index.js';
import {
  connect,
  findDifferences,
  HOLD_POLICY,
  mapEntries,
  readProvisioningFile,
} from '../../../shared/provision/index.js';
import { resolutionOf, type Difference, type ProvisioningFile, type Target } from '../../../shared/provision/index.js';
import { isAdminPath, type AdminContext } from '../../admin/index.js';
import { loadLocalClient } from '../../batch/index.js';
import type { Authority, Changes } from '../../iam/index.js';
import type { Sites } from '../../sites/index.js';
import { StoppedError } from '../node/stopping.js';
import type { OpenNode, ServerConfig } from '../open-node.js';
import { Start } from './start.js';

const RETRY_MS = 1000;
/** After this long without a quorum or the KMS, a deployment with data serves what it can, and applies the file later. */
const WAIT_MS = 30_000;
/** A scrape waits this long for a comparison, and the comparisons take at most a tenth of the time. */
const SCRAPE_WAIT_MS = 2000;
const PAUSE_FACTOR = 10;
const CALLER = {
  client: {
    address: '127.0.0.1',
    unverifiedAddresses: [],
    isSecure: true,
    scheme: 'http',
  },
  headers: { 'user-agent': 'mts-apply', referer: '' },
} as const;

interface Tools {
  readonly node: OpenNode;
  readonly store: Store;
  readonly documents: Documents;
  readonly authority: Authority;
  readonly changes: Changes;
  readonly sites: Sites;
  readonly s3: RequestHandler;
  readonly admin: RequestHandler;
}

type Reporter = NonNullable<AdminContext['provisioning']>;

/** An internal error or a full drive is not expected to pass, so its entry is skipped. */
function isTemporary(error: unknown): boolean {
  if (error instanceof StoppedError) return true;
  if (isStorageError(error)) return !isStorageError(error, 'state-unreadable', 'drive-full', 'storage-full');
  if (isS3Error(error)) return error.status !== 500 && error.status !== 507 && isTransient(error);
  return error instanceof Error && error.cause !== undefined ? isTemporary(error.cause) : isTransient(error);
}

/** Validates the file, before any drive is opened. Throws UsageError. */
export async function prepareProvisioning(
  { path, variables }: NonNullable<ServerConfig['apply']>,
  stopped: ServerConfig['stopped'],
): Promise<Provisioning> {
  return new Provisioning(await readProvisioningFile(path, variables), stopped);
}

export class Provisioning implements Reporter {
  readonly #closing = new AbortController();
  #tools: Tools | undefined;
  #running: Promise<unknown> = Promise.resolve();
  #skipped: ReadonlyMap<string, string> = new Map();
  /** Undefined until the server has been compared with the whole file. */
  #differences: readonly Difference[] | undefined;
  #comparing: Promise<void> | undefined;
  #nextComparisonMs = 0;

  constructor(
    private readonly file: ProvisioningFile,
    stopped: ServerConfig['stopped'],
  ) {
    void stopped?.then(() => this.#closing.abort());
  }

  /** Resolves when the server may serve. Throws StoppedError, and UsageError if empty drives cannot take the file. */
  async apply(tools: Tools): Promise<void> {
    this.#tools = tools;
    await new Promise<void>((resolve, reject) => {
      const running = this.#run(tools, resolve).then(() => this.#logDifferences(tools));
      this.#running = running.then(resolve, reject);
    });
  }

  /** Only the entries that differed after the start are compared again, so the work ends when they are resolved. */
  async report({ isFresh }: { readonly isFresh: boolean }): ReturnType<Reporter['report']> {
    if (isFresh) await this.#compare();
    else if (performance.now() >= this.#nextComparisonMs)
      await withLimit(
        this.#compare().catch(() => undefined),
        SCRAPE_WAIT_MS,
      );
    return { file: this.file.name, differences: this.#differences };
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled([this.#running, this.#comparing]);
  }

  /** @param stopWaiting lets the server start while this continues */
  async #run(tools: Tools, stopWaiting: () => void): Promise<void> {
    const { file } = this;
    const { log, isReadOnly, s3 } = tools.node;
    const { signal } = this.#closing;
    if (isReadOnly) return log.warn(`${file.name} is not applied, because the server is read-only`);
    const checkRunning = (): void => {
      if (signal.aborted) throw new StoppedError(`the server was stopped while it applied ${file.name}`);
    };
    const start = new Start({ ...tools, file, rootSecret: s3.secretKey, log, isTemporary, checkRunning });
    for (const startedMs = performance.now(); ; await pause(RETRY_MS, signal)) {
      checkRunning();
      try {
        return await this.#connected(tools, async (target) => void (this.#skipped = await start.run(target)));
      } catch (error) {
        checkRunning();
        const reason = errorMessage(error);
        const hasData = start.hasData || (await tools.store.listBuckets().catch(() => [])).length > 0;
        if (!isTemporary(error)) {
          if (hasData) return log.error(`${file.name} was not applied completely`, { reason });
          throw error instanceof UsageError
            ? error
            : new UsageError(`${file.name} was not applied: ${reason}`, 'remove the cause, and start the server again');
        }
        log.warn(`waiting to apply ${file.name}`, { reason });
        const isQueued = start.isAppliedElsewhere && isStorageError(error, 'timed-out');
        if (hasData && !isQueued && performance.now() - startedMs > WAIT_MS) stopWaiting();
      }
    }
  }

  async #connected({ authority, s3, admin, node }: Tools, work: (target: Target) => Promise<void>): Promise<void> {
    const { localClient } = await loadLocalClient();
    const handler: RequestHandler = (request, response) =>
      (isAdminPath(request.url ?? '') ? admin : s3)(request, response);
    await authority.withOwnCredentials(async (credentials) => {
      const client = localClient(handler, { ...credentials, sessionToken: '' }, CALLER);
      await work(await connect(client, node.s3.accessKey)).finally(() => client.transport.close());
    });
  }

  #compare(): Promise<void> {
    const [tools, known] = [this.#tools, this.#differences];
    if (tools === undefined || known?.length === 0) return Promise.resolve();
    const ids = known && new Set(known.map(({ section, name }) => `${section} ${name}`));
    const declared = mapEntries(this.file.declared, (entry, section, name) =>
      ids?.has(`${section} ${name}`) === false ? undefined : entry,
    );
    const startedMs = performance.now();
    return (this.#comparing ??= this.#connected(tools, async (target) => {
      this.#differences = await findDifferences(target, { ...this.file, declared }, this.#skipped, isTemporary);
    }).finally(() => {
      this.#comparing = undefined;
      this.#nextComparisonMs = startedMs + (performance.now() - startedMs) * PAUSE_FACTOR;
    }));
  }

  /** Never rejects. */
  async #logDifferences({ node: { log }, changes }: Tools): Promise<void> {
    const { name } = this.file;
    await this.#compare().catch((error: unknown) =>
      log.warn(`the server cannot be compared with ${name}; run "mts doctor" later`, { reason: errorMessage(error) }),
    );
    this.#nextComparisonMs = 0;
    for (const difference of this.#differences ?? []) {
      const { subject, advice, command } = resolutionOf(difference, 'ALIAS', name);
      log.warn(`${subject} does not match ${name}: ${difference.problem}`, { advice, command });
    }
    if ((await changes.directory().catch(() => undefined))?.policy(HOLD_POLICY) !== undefined)
      log.error(
        `a file is not completely applied, and users with the policy ${HOLD_POLICY} are denied; run "mts apply"`,
      );
  }
}
