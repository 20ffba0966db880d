/** One attempt to apply the file of a start. docs/internals/provisioning.md explains the rules. */
import type { Held } from '../../../engine/cluster/index.js';
import type { Documents } from '../../../engine/store/index.js';
import { errorMessage, forEachParallel, plural, type Log } from '../../../shared/base/index.js';
import {
  ACCOUNT_SECTIONS,
  applyEdit,
  differingSecrets,
  fileDigest,
  makePlan,
} from '../../../shared/provision/index.js';
import {
  mapEntries,
  NOTHING_DECLARED,
  readServer,
  recordedFile,
  recordedSecrets,
} from '../../../shared/provision/index.js';
import {
  withoutCreated,
  type ProvisioningFile,
  type ServerState,
  type Target,
} from '../../../shared/provision/index.js';
import { RetiredSecrets, slowDigest, wasRetired } from '../../iam/index.js';
import type { Sites } from '../../sites/index.js';
import { catchUpWithPeers, type PeerSecrets } from './peer-sites.js';
import { batchesOf, DIGESTS_AT_ONCE, possiblyUnedited } from './secret-batches.js';
import { declaredIn, emptyRecord, entriesOf, secretDigester, StoredRecord } from './stored-record.js';
import type { Records, StartupRecord } from './stored-record.js';

/** No account has this name. Its digest shows which root password the other digests of the record were made with. */
const PROBE = '';

export interface StartOptions {
  readonly file: ProvisioningFile;
  readonly documents: Documents;
  readonly sites: Sites;
  readonly rootSecret: string;
  readonly log: Log;
  readonly isTemporary: (error: unknown) => boolean;
  /** Throws if the server is stopping. */
  readonly checkRunning: () => void;
}

/** The reasons why entries were skipped. */
type Skipped = ReadonlyMap<string, string>;

export class Start {
  readonly #stored: StoredRecord;
  readonly #digest: string;
  readonly #secrets: ReadonlyMap<string, string>;
  /** Without data, the server exits if the file is refused. */
  hasData = false;
  /** Another node has begun to apply a file. */
  isAppliedElsewhere = false;

  constructor(private readonly options: StartOptions) {
    const { declared } = options.file;
    this.#stored = new StoredRecord(options.documents);
    this.#digest = fileDigest(declared);
    this.#secrets = new Map(
      ACCOUNT_SECTIONS.flatMap((section) =>
        [...declared[section]].flatMap(([name, { secretKey }]) =>
          secretKey === undefined ? [] : [[name, secretKey] as const],
        ),
      ),
    );
  }

  async run(target: Target): Promise<Skipped> {
    const { sites, log, file } = this.options;
    const records = await this.#read();
    this.hasData ||= records?.isFirstStart !== true;
    this.isAppliedElsewhere = records?.isFirstStart === false && !records.isOldNewer && records.record.digest === '';
    // An unchanged file needs neither a lock nor a write quorum.
    if (await this.#isUnchanged(records)) {
      if (records !== undefined && (await this.#isOutdated(records))) await this.#renewRecord().catch(() => undefined);
      return new Map();
    }
    const peers = await catchUpWithPeers(sites, [...this.#secrets.keys()], log);
    return this.#stored.exclusively(async (lock) => {
      const latest = await this.#read();
      if (await this.#isUnchanged(latest)) return new Map();
      const current = await readServer(target, file.declared, this.options.isTemporary);
      this.hasData ||= current.buckets.size + current.users.size + current.groups.size + current.accessKeys.size > 0;
      // On empty drives, a refusal costs nobody access to data, and the operator sees it at once.
      if (!this.hasData) await makePlan(target, file);
      this.hasData = true;
      return this.#apply(target, current, latest, peers, lock);
    });
  }

  /** Undefined if a record is damaged or was written by a newer release. */
  async #read(): Promise<Records | undefined> {
    return this.#stored.read().catch((error: unknown) => this.#withoutRecord(error));
  }

  #withoutRecord(error: unknown): undefined {
    const { isTemporary, log, file } = this.options;
    if (isTemporary(error)) throw error;
    log.error(`${file.name} only takes away, because the file of the previous start is not known`, {
      reason: errorMessage(error),
    });
  }

  async #isUnchanged(records: Records | undefined): Promise<boolean> {
    if (records === undefined) return false;
    const { record, old, isOldNewer } = records;
    const isUnchanged = isOldNewer
      ? old?.files.at(-1) === this.#digest
      : record.digest !== '' && record.digest === (await slowDigest(this.#digest, record.salt));
    if (isUnchanged) this.options.log.info(`${this.options.file.name} is already applied`);
    return isUnchanged;
  }

  /** The digests of release 0.5 cannot show what an edit adds, and those of another root password match no secret key. */
  async #isOutdated({ record, isOldNewer }: Records): Promise<boolean> {
    if (isOldNewer) return true;
    const digestOf = await secretDigester(this.options.rootSecret, record.salt);
    return !record.secrets.includes(digestOf(PROBE, ''));
  }

  /** Records an unchanged file again. The outdated record remains if this fails. */
  #renewRecord(): Promise<void> {
    return this.#stored.exclusively(async (lock) => {
      const { record, old, isOldNewer } = await this.#stored.read();
      if (!isOldNewer) {
        if (record.digest !== (await slowDigest(this.#digest, record.salt))) return;
        const skipped = new Set(record.entries.flatMap(({ name, isSkipped }) => (isSkipped ? name : [])));
        const used = [...this.#secrets.keys()].filter((name) => !skipped.has(name));
        return this.#stored.write(await this.#withSecrets(record, used), lock);
      }
      if (old?.files.at(-1) !== this.#digest) return;
      const adopted = {
        ...(await this.#withSecrets(record, [...this.#secrets.keys()])),
        digest: await slowDigest(this.#digest, record.salt),
        entries: entriesOf(this.options.file.declared),
        oldFile: this.#digest,
      };
      await this.#stored.write(adopted, lock);
    });
  }

  async #withSecrets(record: StartupRecord, names: readonly string[]): Promise<StartupRecord> {
    const digestOf = await secretDigester(this.options.rootSecret, record.salt);
    const added = [PROBE, ...names].map((name) => digestOf(name, this.#secrets.get(name) ?? ''));
    const batches = await batchesOf(names, this.#secrets, record.salt);
    return { ...record, secrets: [...new Set([...record.secrets, ...added])], batches };
  }

  /** The accounts whose secret key in the file has been removed or replaced, and those for which that is not known. */
  async #retired(
    differing: ReadonlyMap<string, string>,
    { record, old }: Pick<Records, 'record' | 'old'>,
    peers: PeerSecrets,
    current: ServerState,
  ) {
    const { file, documents, rootSecret } = this.options;
    const [digestOf, used] = [await secretDigester(rootSecret, record.salt), new Set(record.secrets)];
    const ofOldRecord = old && recordedSecrets(old, file.declared);
    const retired = new Set(
      [...differing].flatMap(([name, secret]) =>
        ofOldRecord?.has(name) || used.has(digestOf(name, secret)) ? name : [],
      ),
    );
    const own = await new RetiredSecrets(documents).of([...differing.keys()].filter((name) => !retired.has(name)));
    await forEachParallel([...own.accounts, ...peers.accounts], DIGESTS_AT_ONCE, async (account) => {
      const secret = differing.get(account.name);
      if (secret !== undefined && !retired.has(account.name) && (await wasRetired(account, secret)))
        retired.add(account.name);
    });
    if (!used.has(digestOf(PROBE, '')))
      for (const name of await possiblyUnedited(record, this.#secrets, differing, current)) retired.add(name);
    return { retired, unknown: new Set([...own.unknown, ...peers.unknown]) };
  }

  async #apply(
    target: Target,
    current: ServerState,
    records: Records | undefined,
    peers: PeerSecrets,
    lock: Held,
  ): Promise<Skipped> {
    const { file, log, isTemporary, checkRunning } = this.options;
    const next = file.declared;
    const { record = emptyRecord(), old, isOldNewer } = records ?? {};
    const differing = differingSecrets(next, current);
    const { retired, unknown } = await this.#retired(differing, { record, old }, peers, current);
    const exists = (name: string): boolean => current.users.has(name) || current.accessKeys.has(name);
    // Replacing a secret key revokes the old one, so only a new account waits for complete knowledge.
    const usable = [...differing.keys()].filter(
      (name) => !retired.has(name) && !unknown.has(name) && (exists(name) || peers.isComplete),
    );
    const own = declaredIn(record, current);
    const recorded = isOldNewer && old !== undefined ? recordedFile(old, own, next, current) : own;
    const previous = withoutCreated({ current, previous: recorded, next, newSecrets: new Set(usable) });
    const started = { ...record, digest: '', entries: entriesOf(previous), oldFile: old?.files.at(-1) ?? '' };
    const isRecorded =
      records !== undefined &&
      (await this.#stored.write(started, lock).then(
        () => true,
        (error: unknown) => this.#withoutRecord(error),
      ));
    const beforeStep = (): void | Promise<void> => {
      checkRunning();
      return lock.check();
    };
    // The later change of a document wins on all sites, so a grant would overwrite a peer's undelivered revocation.
    const withoutGrants = mapEntries(next, (entry, section, name) =>
      section !== 'buckets' || current.buckets.has(name) || previous.buckets.has(name) ? entry : undefined,
    );
    const edit = isRecorded
      ? { previous: peers.isComplete ? previous : withoutGrants, newSecrets: new Set(usable) }
      : { previous: next, newSecrets: new Set(usable.filter(exists)) };
    const outcome = await applyEdit({ ...edit, target, file, isTemporary, beforeStep }, current);
    for (const warning of outcome.warnings) log.warn(warning);
    if (isRecorded) {
      const after = await readServer(target, NOTHING_DECLARED, isTemporary);
      const unset = differingSecrets(next, after);
      const used = [...this.#secrets.keys()].filter((name) => retired.has(name) || !unset.has(name));
      const entries = entriesOf(next, (section, name) => !after[section].has(name) && !previous[section].has(name));
      const digest = outcome.isIncomplete ? '' : await slowDigest(this.#digest, record.salt);
      await this.#stored.write({ ...(await this.#withSecrets(started, used)), digest, entries }, lock);
    }
    log.info(`applied ${file.name}: ${plural(outcome.changes, 'change')}`);
    return outcome.skipped;
  }
}
