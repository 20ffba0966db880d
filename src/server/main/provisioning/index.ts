/** Applies the file of MTS_APPLY_FILE before the server reports ready. Only a server with such a file loads this. */
import type { Held } from '../../../engine/cluster/index.js';
import { errorMessage, isStorageError, plural, UsageError, type Log } from '../../../shared/base/index.js';
import { isTransient } from '../../../shared/client/index.js';
import type { RequestHandler } from '../../../shared/net/index.js';
import {
  applyPlan,
  connect,
  FileDigests,
  HOLD_POLICY,
  makePlan,
  readIdentities,
  readProvisioningFile,
  SECTION_NAMES,
  type AppliedRecord,
  type ProvisioningFile,
  type Target,
} from '../../../shared/provision/index.js';
import { isAdminPath } from '../../admin/index.js';
import { loadLocalClient } from '../../batch/index.js';
import type { Authority, Changes } from '../../iam/index.js';
import { pauseUnless, StoppedError } from '../node/stopping.js';
import type { OpenNode, ServerConfig } from '../open-node.js';
import { StoredRecord } from './stored-record.js';
import type { Documents } from '../../../engine/store/index.js';

const RETRY_MS = 1000;
const CALLER = {
  client: {
    address: '127.0.0.1',
    unverifiedAddresses: [],
    reportedAddress: '127.0.0.1',
    isSecure: true,
    scheme: 'http',
  },
  headers: { 'user-agent': 'mts-apply', referer: '' },
} as const;

interface Tools {
  readonly documents: Documents;
  readonly authority: Authority;
  readonly changes: Changes;
  readonly s3: RequestHandler;
  readonly admin: RequestHandler;
}

/** Resolves when the deployment has applied the file. Throws UsageError, StoppedError. */
export type Provision = (node: OpenNode, tools: Tools) => Promise<void>;

/** Validates the file, before any drive is opened. Throws UsageError. */
export async function prepareProvisioning(
  { path, variables }: NonNullable<ServerConfig['apply']>,
  stopped: ServerConfig['stopped'],
): Promise<Provision> {
  const file = await readProvisioningFile(path, variables);
  let isStopped = false;
  void stopped?.then(() => (isStopped = true));
  const checkRunning = (): void => {
    if (isStopped) throw new StoppedError(`the server was stopped while it applied ${file.name}`);
  };
  return async (node, tools) => {
    if (node.isReadOnly)
      throw new UsageError(
        `a read-only server cannot apply ${file.name}`,
        'start it without --apply and MTS_APPLY_FILE',
      );
    for (;;) {
      try {
        await new Provisioning(file, node, tools).run(checkRunning);
        return void warnOfHolds(tools.changes, node.log);
      } catch (error) {
        if (error instanceof UsageError || error instanceof StoppedError) throw error;
        if (
          !isTransient(error) &&
          !isStorageError(error, 'read-quorum', 'write-quorum', 'timed-out', 'not-initialized')
        )
          throw new UsageError(
            `${file.name} was not applied completely: ${errorMessage(error)}`,
            'remove the cause, and start the server again',
          );
        node.log.warn(`waiting to apply ${file.name}`, { reason: errorMessage(error) });
        await pauseUnless(stopped, RETRY_MS);
      }
    }
  };
}

/** A file that is skipped does not finish the interrupted run of another. Never rejects. */
async function warnOfHolds(changes: Changes, log: Log): Promise<void> {
  if ((await changes.directory().catch(() => undefined))?.policy(HOLD_POLICY) !== undefined)
    log.error(
      `another file is not completely applied, and users with the policy ${HOLD_POLICY} are denied; run "mts apply"`,
    );
}

class Provisioning {
  readonly #digests: FileDigests;
  readonly #stored: StoredRecord;

  constructor(
    private readonly file: ProvisioningFile,
    private readonly node: OpenNode,
    private readonly tools: Tools,
  ) {
    this.#digests = new FileDigests(file.declared);
    this.#stored = new StoredRecord(tools.documents);
  }

  async run(checkRunning: () => void): Promise<void> {
    // A file that is applied already needs neither a lock nor a write quorum.
    if (this.#isApplied(await this.#stored.read())) return;
    await this.#stored.exclusively(async (record, lock) => {
      if (this.#isApplied(record)) return;
      const { authority, s3, admin } = this.tools;
      const { localClient } = await loadLocalClient();
      const handler: RequestHandler = (request, response) =>
        (isAdminPath(request.url ?? '') ? admin : s3)(request, response);
      await authority.withOwnCredentials(async (credentials) => {
        const client = localClient(handler, { ...credentials, sessionToken: '' }, CALLER);
        const target = await connect(client, this.node.s3.accessKey);
        await this.#apply(target, record, lock, checkRunning).finally(() => client.transport.close());
      });
    });
  }

  async #apply(target: Target, stored: AppliedRecord, lock: Held, checkRunning: () => void): Promise<void> {
    const { log } = this.node;
    const buckets = new Map((await target.s3.listBuckets()).map(({ name }) => [name, {}]));
    const existing = { ...(await readIdentities(target)), buckets };
    const record = this.#digests.withoutRenewed(stored, existing);
    const file = { ...this.file, declared: this.#digests.newPart(record, existing) };
    const plan = await makePlan(target, file);
    const risky = plan.changes.find(({ confirmation }) => confirmation !== undefined);
    if (risky !== undefined)
      throw new UsageError(
        `${file.name} was not applied, because ${risky.kind} ${risky.name} needs a confirmation: ${risky.confirmation}`,
        'start the server with the previous file or with none, and confirm the change with "mts apply"',
      );
    for (const warning of plan.warnings) log.warn(warning);
    for (const section of SECTION_NAMES)
      for (const name of this.file.declared[section].keys())
        if (!file.declared[section].has(name))
          log.warn(`an entry of ${file.name} is skipped, because it or its user was removed; delete it from the file`, {
            section,
            name,
          });
    // After an interruption, the renewed entries exist but may be incomplete.
    await this.#stored.write(record, lock);
    await applyPlan(target, file, plan, () => {
      checkRunning();
      return lock.check();
    });
    await this.#stored.write(this.#digests.addedTo(record), lock);
    log.info(`applied ${file.name}: ${plural(plan.changes.length, 'change')}`);
  }

  #isApplied({ files }: AppliedRecord): boolean {
    const { name } = this.file;
    const { log } = this.node;
    if (!files.includes(this.#digests.whole)) return false;
    if (files.at(-1) === this.#digests.whole) log.info(`${name} is already applied`);
    else log.warn(`${name} is skipped, because it was applied before another file; to return to it, run "mts apply"`);
    return true;
  }
}
