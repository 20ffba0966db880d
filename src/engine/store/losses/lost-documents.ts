/** Finds the server's documents that are lost, for callers that must not take a loss for a deletion. */
import { isStorageError, orUndefined, withLimit } from '../../../shared/base/index.js';
import { isHidden, SYSTEM_VOLUME, type XlVersionEntry } from '../../../shared/format/index.js';
import { allSets, setFor } from '../../cluster/index.js';
import { inUse, isComplete, withLock, type StoreContext } from '../context.js';
import type { Documents } from '../documents.js';
import { keysOfSet } from '../list/set-keys.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { diagnose, hasUnreadable } from '../repair/diagnosis.js';
import { survey, type HealSubject } from '../repair/survey.js';
import { lossId, type LossRecords } from './records.js';
import { isMisfiledDeletion } from './standing.js';

/** `doubtful`: its remains are probably a deletion, or only offline drives can decide. `settled`: it counts as deleted. */
export type DocumentLoss = 'lost' | 'doubtful' | 'settled';

/** A revocation waits no longer than this for a hung drive. */
const REMAINS_WAIT_MS = 1000;

export class LostDocuments {
  /** By path: the record ID of each loss that this process has seen. It is needed when the remains cannot be read. */
  readonly #seen = new Map<string, string>();

  constructor(
    private readonly context: StoreContext,
    private readonly documents: Documents,
    private readonly records: LossRecords,
  ) {}

  /**
   * The tags of the documents under a prefix, by path. The tag is empty where the drives disagree. Throws read-quorum.
   *
   * @param isRefresh the caller has listed the prefix before, and checks each document that has disappeared since. The
   * search for further remains then ends at a hung drive.
   */
  async list(prefix: string, { isRefresh = false } = {}): Promise<Map<string, string>> {
    const tags = new Map<string, string>();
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
      // One lost document fails the listing. A document that moves to another pool is seen by one of two walks.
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

  /** For a document that is missing or unreadable; undefined if no drive has remains of it. Also reports a loss. */
  async lossOf(path: string): Promise<DocumentLoss | undefined> {
    const { context } = this;
    const remains = await this.#remainsOf(path);
    if (remains !== 'some') {
      const id = this.#seen.get(path);
      const mayBeHidden = remains === 'unknown' || !allSets(inUse(context)).every(isComplete);
      if (id !== undefined && mayBeHidden && (await this.records.stateOf(id)) === 'open') return 'lost';
      return remains === 'none' ? undefined : 'doubtful';
    }
    const look = async (): Promise<(DocumentLoss | undefined)[]> => {
      const subjects = inUse(context).pools.map((pool) => ({
        context,
        set: setFor(pool, path),
        volume: SYSTEM_VOLUME,
        path,
      }));
      return (await Promise.all(subjects.map((subject) => this.#lossesIn(subject)))).flat();
    };
    // Without a lock quorum, no change can be in progress.
    const found =
      (await orUndefined(withLock(context, `${SYSTEM_VOLUME}/${path}`, look), 'write-quorum')) ?? (await look());
    return (['lost', 'doubtful', 'settled'] as const).find((loss) => found.includes(loss));
  }

  /** Takes no lock, so that an ordinary deletion stays cheap. */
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
      return diagnosis === undefined || diagnosis.isProbablyDeleted === true ? 'doubtful' : 'lost';
    };
    const entries = look.versions.map(({ state }) => (state.kind === 'agreed' ? state.agreed.entry : state.entry));
    const losses = (entries.length === 0 ? [undefined] : entries).map(async (entry): Promise<DocumentLoss> => {
      const { versionId = '', modTimeNs = 0n } = entry?.header ?? {};
      const id = lossId(volume, path, versionId, modTimeNs);
      const loss = (await this.#listedAs(id)) ?? diagnosed(entry);
      if (loss === 'lost') this.#seen.set(path, id);
      return loss;
    });
    return Promise.all(losses);
  }

  async #listedAs(id: string): Promise<DocumentLoss | undefined> {
    const state = await this.records.stateOf(id);
    if (state !== 'open') return state && (state === 'deleted' ? 'doubtful' : 'settled');
    const record = await orUndefined(this.records.read(state, id), 'read-quorum');
    return record !== undefined && (await isMisfiledDeletion(this.context, record)) ? 'doubtful' : 'lost';
  }
}
