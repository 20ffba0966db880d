/**
 * Finds the server's documents that are lost, for callers that must not take a loss for a deletion.
 *
 * Documents are the objects below `.minio.sys`, such as users and policies. One is lost if no heal can restore it; its
 * remains are the files that some drives still have. A loss record is its entry in the stored list of lost versions.
 */
import { getOrInsert, isStorageError, orUndefined, withLimit } from '../../../shared/base/index.js';
import { isHidden, NULL_VERSION_ID, SYSTEM_VOLUME, type XlVersionEntry } from '../../../shared/format/index.js';
import { allSets, setFor } from '../../cluster/index.js';
import { inUse, withLock, type StoreContext } from '../context.js';
import type { Documents } from '../documents.js';
import { keysOfSet } from '../list/set-keys.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { diagnose, DOUBT, hasUnreadable } from '../repair/diagnosis.js';
import { survey, type HealSubject } from '../repair/survey.js';
import { lossId, type LossRecord, type LossRecords } from './records.js';
import { isMisfiledDeletion } from './standing.js';

/**
 * `ambiguous`: the document is listed as lost, but a deletion by MinIO leaves the same remains. `doubtful`: its remains
 * are probably from a deletion, or only offline drives can decide. `settled`: it counts as deleted.
 */
export type DocumentLoss = 'lost' | 'ambiguous' | 'doubtful' | 'settled';

/** The longest wait for a hung drive in the search for remains, so that a revocation of access is not delayed. */
const REMAINS_WAIT_MS = 1000;

const LISTS = ['open', 'deleted'] as const;

const worstOf = (losses: readonly (DocumentLoss | undefined)[]): DocumentLoss | undefined =>
  (['lost', 'ambiguous', 'doubtful', 'settled'] as const).find((loss) => losses.includes(loss));

const lossFor = (reason: string): DocumentLoss => (reason.endsWith(DOUBT) ? 'ambiguous' : 'lost');

export class LostDocuments {
  /**
   * By document path: the IDs of the loss records that this process knows. A record shows the loss even after the
   * document's remains are gone from the drives.
   */
  readonly #recorded = new Map<string, Set<string>>();
  /**
   * By document path: the mod time that this process last read. The ID of a loss record is derived from that time, so a
   * record that was added after `scan` can be found too.
   */
  readonly #lastRead = new Map<string, bigint>();

  constructor(
    private readonly context: StoreContext,
    private readonly documents: Documents,
    private readonly records: LossRecords,
    /** Takes a record off its list if the document is readable again. */
    private readonly review: (state: (typeof LISTS)[number], id: string) => Promise<unknown>,
  ) {}

  /** Finds the recorded losses of the documents that matter to the caller, for `list` and `lossOf`. Throws read-quorum. */
  async scan(matters: (path: string, isProbablyDeleted: boolean) => boolean): Promise<void> {
    for (const state of LISTS)
      for (const [id, path] of await this.records.documents(state))
        if (matters(path, state === 'deleted')) this.#remember(path, id);
  }

  noteRead(path: string, modTimeNs: bigint): void {
    this.#lastRead.set(path, modTimeNs);
  }

  /**
   * Runs a write of a document, and then clears its loss records. Otherwise a later deletion would look like a loss.
   */
  async restoring(path: string, write: () => Promise<void>): Promise<void> {
    const ids = this.#idsOf(path);
    await write();
    await this.#review(ids);
  }

  /** Runs the deletion of a document, after clearing the loss records of versions that another server has restored. */
  async deleting(path: string, remove: () => Promise<void>): Promise<void> {
    await this.#review(this.#idsOf(path));
    await remove();
  }

  async #review(ids: readonly string[]): Promise<void> {
    await Promise.all(ids.flatMap((id) => LISTS.map((state) => outcomeOf(this.review(state, id)))));
  }

  #remember(path: string, id: string): void {
    getOrInsert(this.#recorded, path, () => new Set<string>()).add(id);
  }

  #idsOf(path: string): string[] {
    const modTimeNs = this.#lastRead.get(path);
    const last = modTimeNs === undefined ? [] : [lossId(SYSTEM_VOLUME, path, NULL_VERSION_ID, modTimeNs)];
    return [...new Set([...(this.#recorded.get(path) ?? []), ...last])];
  }

  /**
   * The documents under a prefix: for each path a tag that changes with every write. The tag is empty where the drives
   * disagree, or only a loss record is left. Throws read-quorum.
   *
   * @param isRefresh true if the caller has listed the prefix before, and itself checks each document that has
   * disappeared since. The extra walk of the drives, which finds the remains that a normal listing hides, is then
   * abandoned once it has made no progress for `REMAINS_WAIT_MS`.
   */
  async list(prefix: string, { isRefresh = false } = {}): Promise<Map<string, string>> {
    const tags = new Map([...this.#recorded.keys()].flatMap((path) => (path.startsWith(prefix) ? [[path, '']] : [])));
    const search = { steps: 0, isOver: false };
    const walk = async (takesAll: boolean): Promise<void> => {
      for (const set of allSets(inUse(this.context))) {
        for await (const { key, isSame } of keysOfSet(set, SYSTEM_VOLUME, { prefix, from: '' })) {
          if (search.isOver) return;
          if (takesAll || !isSame) tags.set(key, '');
          search.steps++;
        }
        search.steps++;
      }
    };
    try {
      for await (const { path, tag } of this.documents.list(prefix)) tags.set(path, tag);
    } catch (error) {
      if (!isStorageError(error, 'read-quorum')) throw error;
      // A single lost document fails the normal listing, so walk the drives instead. Walk twice, because one walk can
      // miss a document that is moving to another pool.
      await walk(true);
      await walk(true);
      return tags;
    }
    const walking = walk(false);
    if (!isRefresh) await walking;
    for (let steps = -1; steps < search.steps;) {
      steps = search.steps;
      await withLimit(walking, REMAINS_WAIT_MS);
    }
    search.isOver = true;
    return tags;
  }

  /**
   * Classifies a document that is missing or unreadable. Undefined if it has neither remains nor a loss record, or is
   * readable again. If the remains show a loss that is not recorded yet, a heal is queued, which records it.
   */
  async lossOf(path: string): Promise<DocumentLoss | undefined> {
    const remains = await this.#remainsOf(path);
    const found = remains === 'some' ? await this.#lossOfRemains(path) : undefined;
    if (found === 'lost' || found === 'ambiguous') return found;
    const recorded = await this.#recordedLoss(path);
    if (remains === 'some') {
      const isRestored = recorded && (await orUndefined(this.documents.find(path), 'read-quorum')) !== undefined;
      return isRestored === true ? undefined : worstOf([found, recorded]);
    }
    if (recorded !== undefined) return recorded;
    if (remains === 'unknown') return 'doubtful';
    this.#lastRead.delete(path);
    return undefined;
  }

  /**
   * The loss that the records show. Throws read-quorum if one is unreadable, so that a loss never passes for a
   * deletion.
   */
  async #recordedLoss(path: string): Promise<DocumentLoss | undefined> {
    const losses = this.#idsOf(path).map(async (id): Promise<DocumentLoss | undefined> => {
      const record = (await this.records.read('open', id)) ?? (await this.records.read('deleted', id));
      if (record === undefined) return void this.#recorded.get(path)?.delete(id);
      return this.#lossOfRecord(record);
    });
    const loss = worstOf(await Promise.all(losses));
    if (this.#recorded.get(path)?.size === 0) this.#recorded.delete(path);
    return loss;
  }

  async #lossOfRecord(record: LossRecord): Promise<DocumentLoss> {
    const isDeleted = record.isProbablyDeleted === true || (await isMisfiledDeletion(this.context, record));
    return isDeleted ? 'doubtful' : lossFor(record.reason);
  }

  async #lossOfRemains(path: string): Promise<DocumentLoss | undefined> {
    const { context } = this;
    const look = async (): Promise<(DocumentLoss | undefined)[]> => {
      const subjects = inUse(context).pools.map((pool) => ({
        context,
        set: setFor(pool, path),
        volume: SYSTEM_VOLUME,
        path,
      }));
      return (await Promise.all(subjects.map((subject) => this.#lossesIn(subject)))).flat();
    };
    // Look under the document's lock, so that a change in progress is not taken for a loss. If the lock has no quorum,
    // no change can be in progress either, so look without the lock.
    const found =
      (await orUndefined(withLock(context, `${SYSTEM_VOLUME}/${path}`, look), 'write-quorum')) ?? (await look());
    return worstOf(found);
  }

  /**
   * Checks whether any drive has remains of the document. It takes no lock, so that an ordinary deletion stays cheap.
   */
  async #remainsOf(path: string): Promise<'some' | 'none' | 'unknown'> {
    const seen = { hasRemains: false, isComplete: false };
    const reads = inUse(this.context).pools.map((pool) =>
      onEachDrive(setFor(pool, path), async (drive) => {
        const outcome = await outcomeOf(drive.readXlMeta(SYSTEM_VOLUME, path, { inline: false }));
        seen.hasRemains ||= outcome.ok || isStorageError(outcome.error, 'metadata-corrupt');
      }),
    );
    await withLimit(
      Promise.all(reads).then(() => (seen.isComplete = true)),
      REMAINS_WAIT_MS,
    );
    return seen.hasRemains ? 'some' : seen.isComplete ? 'none' : 'unknown';
  }

  async #lossesIn(subject: HealSubject): Promise<DocumentLoss[]> {
    const { set, volume, path } = subject;
    const look = await survey(subject, 'deep');
    if (!hasUnreadable(look)) return [];
    const diagnoses = await diagnose(subject, look);
    const diagnosed = (entry: XlVersionEntry | undefined): DocumentLoss => {
      const diagnosis = diagnoses.find((one) => one.entry === entry);
      if (diagnosis?.isLost === false || (entry !== undefined && isHidden(entry))) return 'settled';
      if (diagnosis !== undefined) this.context.notices.damaged(set, volume, path, 'deep');
      return diagnosis === undefined || diagnosis.isProbablyDeleted === true ? 'doubtful' : lossFor(diagnosis.reason);
    };
    const entries = look.versions.map(({ state }) => (state.kind === 'agreed' ? state.agreed.entry : state.entry));
    const losses = (entries.length === 0 ? [undefined] : entries).map(async (entry): Promise<DocumentLoss> => {
      const { versionId = '', modTimeNs = 0n } = entry?.header ?? {};
      const id = lossId(volume, path, versionId, modTimeNs);
      const loss = (await this.#listedAs(id)) ?? diagnosed(entry);
      if (loss === 'lost' || loss === 'ambiguous') this.#remember(path, id);
      return loss;
    });
    return Promise.all(losses);
  }

  async #listedAs(id: string): Promise<DocumentLoss | undefined> {
    const state = await this.records.stateOf(id);
    if (state !== 'open') return state && (state === 'deleted' ? 'doubtful' : 'settled');
    const record = await orUndefined(this.records.read(state, id), 'read-quorum');
    return record === undefined ? 'lost' : this.#lossOfRecord(record);
  }
}
