/**
 * The list of lost versions. Every heal reports to it, and a version leaves it when it is restored or acknowledged.
 *
 * A version is lost if no heal can restore it; its remains are the files that some drives still have. Each loss has a
 * stored record, which is `open`, `deleted` (the remains are probably from a deletion) or `closed` (acknowledged by an
 * operator, or replaced). The remains of a deletion or of a failed write are harmless, and no loss.
 */
import { forEachParallel, groupBy, mapParallel, StorageError, withLimit } from '../../../shared/base/index.js';
import {
  decodeObjectPath,
  encodeObjectPath,
  SYSTEM_VOLUME,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { LOSS_PAGE_SIZE, type LossPage, type LossSummary, type LostVersion } from '../../../shared/health/index.js';
import { setFor } from '../../cluster/index.js';
import { inUse, type ObjectRef, type StoreContext } from '../context.js';
import type { Assessment, Loss, ObjectHealOptions } from '../repair/heal-options.js';
import type { HealItem } from '../repair/types.js';
import type { HealSubject, Survey } from '../repair/survey.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import type { LostKeys } from '../types.js';
import { lossMarkOf } from '../read/missed-by.js';
import { lossId, LossRecords, type LossRecord } from './records.js';
import { markLost, removeMarks } from './deletion-marks.js';
import { LostDocuments } from './lost-documents.js';
import { contentOf, isMisfiledDeletion, keyStateOf, standingOf } from './standing.js';
import { checkTiers, type TierCheckOptions, type TierExtent } from './tier-check.js';
import { diagnose, PROBABLY_DELETED } from '../repair/diagnosis.js';
import { documentsOf, type Documents } from '../documents.js';

const CONCURRENCY = 8;
/**
 * The records are in no order of keys, and each page reads all versions of the keys that it has. With pages of this
 * size, a key that has lost as many versions as a key can have is read ten times.
 */
const LONG_PAGE_SIZE = 10_000;
/** The most losses that `#unsaved` keeps in memory. Further ones are dropped until a heal finds them again. */
const UNSAVED_MAX = 1000;
const UNKNOWN: LossSummary = { count: 0, first: [] };
const EMPTY_AGE_MAX_MS = 60_000;
const SUMMARY_WAIT_MS = 1000;
/**
 * If counting a list of several pages takes longer than `SUMMARY_WAIT_MS`, the next count starts no earlier than this
 * multiple of that duration after the slow count began.
 */
const REST_FACTOR = 5;

/**
 * The paths of objects in `.minio.sys` whose loss costs nothing: the scanner's results and MinIO's caches, which are
 * written again, and the `closed` and `deleted` loss records.
 */
const DERIVED =
  /^(?:mts\/(?:(?:scanner|inventory|parity)\.json$|jobs\/scanner\/|losses\/(?:closed|deleted)\/)|buckets\/(?:.*\/)?\.(?:usage|bloomcycle|background-heal))/;

type ListedState = 'open' | 'deleted';

const listOf = ({ isProbablyDeleted }: LossRecord): ListedState => (isProbablyDeleted === true ? 'deleted' : 'open');

type RecordsOfKey = readonly [LossRecord, ...LossRecord[]];

/** Work on a key reads all of its versions, so it is done once for all of the key's records. */
function forEachKey(records: readonly LossRecord[], work: (ofKey: RecordsOfKey) => Promise<void>): Promise<void> {
  const groups = groupBy(records, ({ bucket, key }) => `${bucket}/${key}`).values();
  return forEachParallel(groups, CONCURRENCY, async ([first, ...others]) => first && work([first, ...others]));
}

/**
 * True if an unreadable version need not be kept: its loss was acknowledged, a later write has replaced the version, or
 * its path matches `DERIVED`. Throws read-quorum.
 */
export async function isLossSettled(
  context: StoreContext,
  { bucket, path, versionId = '' }: ObjectRef,
  modTimeNs: bigint,
): Promise<boolean> {
  if (bucket === SYSTEM_VOLUME && DERIVED.test(path)) return true;
  const records = new LossRecords(context, documentsOf(context));
  const record = await records.read('closed', lossId(bucket, path, versionId, modTimeNs));
  return record !== undefined && record.isHarmless !== true;
}

export class LossList implements Losses {
  readonly documents: LostDocuments;
  readonly #records: LossRecords;
  /** Losses that are not stored yet, because a dry run found them or the drives took no writes. */
  readonly #unsaved = new Map<string, LossRecord>();
  #summary = UNKNOWN;
  #counting: Promise<unknown> | undefined;
  #restsUntilMs = 0;
  readonly #closing = new AbortController();

  constructor(
    private readonly context: StoreContext,
    objects: Documents,
  ) {
    this.#records = new LossRecords(context, objects);
    this.documents = new LostDocuments(context, objects, this.#records, (state, id) => this.#review(state, [id]));
  }

  /**
   * Adds the lost versions of a key to the list, before the key's heal can remove their remains. The caller holds the
   * key's lock.
   */
  async assess(
    subject: HealSubject,
    look: Survey,
    { scan, isDryRun }: Pick<ObjectHealOptions, 'scan' | 'isDryRun'>,
  ): Promise<Assessment> {
    const { volume, path } = subject;
    const isDerived = volume === SYSTEM_VOLUME && DERIVED.test(path);
    const lost = new Map<string, Loss>();
    // Remains that are not losses, by version ID. The value is the record to store; undefined if it is stored already.
    const harmless = new Map<string, LossRecord | undefined>();
    for (const { entry, isLost, reason, mayBeDeleted, isProbablyDeleted } of await diagnose(subject, look)) {
      const { versionId = '', modTimeNs = 0n } = entry?.header ?? {};
      const record: LossRecord = {
        ...this.#recordOf(subject, entry, reason),
        isProbablyDeleted,
        isBitrot:
          scan !== 'normal' &&
          look.versions.some(({ state, data }) => state.versionId === versionId && data.includes('corrupt')),
      };
      const known = isDerived ? undefined : await this.#records.stateOf(record.id);
      if (known === 'harmless') harmless.set(versionId, undefined);
      else if (known === undefined && !isLost) harmless.set(versionId, record);
      else if (known === 'deleted')
        lost.set(versionId, { reason: PROBABLY_DELETED, state: 'open', isProbablyDeleted: true });
      else if (known !== undefined || isDerived) lost.set(versionId, { reason, state: known ?? 'derived' });
      else
        lost.set(versionId, {
          reason,
          state: await this.#add(record, isDryRun),
          isProbablyDeleted: isProbablyDeleted === true,
        });
      if (lost.get(versionId)?.state === 'open' && !isDryRun) await markLost(this.context, record);
      const [mark, loss] = [entry && lossMarkOf(subject, modTimeNs), lost.get(versionId)];
      const state = loss?.isProbablyDeleted === true ? undefined : loss?.state;
      if (mark === undefined || state === undefined || isDryRun) continue;
      // The empty file at `mark` makes reads of a lost user, policy or bucket setting fail, so that it does not look
      // deleted. Do not write the file for a user or policy that MinIO may simply have deleted, because the failing
      // read would lock out all other users too.
      if (mayBeDeleted === true && state !== 'closed' && path.startsWith('config/')) continue;
      await onEachDrive(subject.set, (drive) =>
        state === 'closed' ? drive.remove(SYSTEM_VOLUME, mark) : drive.writeFile(SYSTEM_VOLUME, mark, new Uint8Array()),
      );
    }
    // `keep` stores a record that the remains of the given versions are harmless. The evidence for that is temporary: a
    // drive is recorded as having missed the change, or is being rebuilt. It will be gone before a heal moves the
    // remains away, and without the record they would then look like a loss.
    const keep = async (versionIds: ReadonlySet<string>): Promise<void> => {
      for (const record of isDerived ? [] : harmless.values())
        if (record !== undefined && versionIds.has(record.versionId))
          await this.#records.write('closed', { ...record, isHarmless: true });
    };
    return { lost, harmless: new Set(harmless.keys()), keep };
  }

  /**
   * Checks the tier data of a healed key's versions. A version whose data is missing or corrupted is added to the list.
   * Returns `items`, the results of the heal, with the findings added.
   */
  async checkTiers(
    subject: HealSubject,
    items: HealItem[],
    { isDryRun, isSuspect, signal }: TierCheckOptions,
  ): Promise<HealItem[]> {
    const { tiers } = this.context;
    if (tiers === undefined || !items.some(({ isOnTier }) => isOnTier === true)) return items;
    const results = new Map<string, Partial<HealItem>>();
    // Downloads from a tier cost money. After a failed read (`isSuspect`), download the whole version, or nothing if it
    // is already listed as lost. In any other heal, download a listed version in full to see whether its data is back,
    // and check only a sample of an unlisted one.
    const extentOf = async (entry: XlVersionEntry): Promise<TierExtent> => {
      const { id } = this.#recordOf(subject, entry, '');
      const isListed = this.#unsaved.has(id) || (await this.#records.stateOf(id)) !== undefined;
      return isSuspect ? (isListed ? 'none' : 'whole') : isListed ? 'whole' : 'sample';
    };
    const stop = AbortSignal.any([this.#closing.signal, ...(signal === undefined ? [] : [signal])]);
    for (const { entry, data, reason } of await checkTiers(tiers, subject, extentOf, stop)) {
      const record = { ...this.#recordOf(subject, entry, reason), isOnTier: true };
      if (data === 'unknown') {
        results.set(record.versionId, { reason: `its data was not checked: ${reason}` });
        continue;
      }
      const known = await this.#records.stateOf(record.id);
      if (data === 'lost') {
        if (known === undefined) await this.#add(record, isDryRun);
        results.set(record.versionId, { outcome: 'failed', reason, isLost: true, isAccepted: known === 'closed' });
      } else if (!isDryRun) {
        this.#unsaved.delete(record.id);
        if (known === 'open' || known === 'closed') await outcomeOf(this.#records.remove(known, record.id));
      }
    }
    return items.map((item) => ({ ...item, ...results.get(item.versionId) }));
  }

  /** Takes the versions and settings of a deleted bucket off the list. Never rejects, and waits at most a second. */
  async forgetBucket(name: string): Promise<void> {
    const deletedMs = this.context.clock.now();
    const isMeant = ({ bucket, key, foundMs }: LossRecord): boolean =>
      foundMs <= deletedMs && (bucket === name || (bucket === SYSTEM_VOLUME && key.startsWith(`buckets/${name}/`)));
    for (const record of this.#unsaved.values()) if (isMeant(record)) this.#unsaved.delete(record.id);
    const forget = async (): Promise<void> => {
      for (const state of ['open', 'deleted'] as const)
        for await (const id of this.#records.ids(state)) {
          if (this.#closing.signal.aborted) return;
          const record = await this.#records.read(state, id);
          if (record !== undefined && isMeant(record)) await this.#remove(state, record);
        }
    };
    await withLimit(outcomeOf(forget()), SUMMARY_WAIT_MS);
  }

  #recordOf({ volume, path }: HealSubject, entry: XlVersionEntry | undefined, reason: string): LossRecord {
    const { versionId = '', modTimeNs = 0n } = entry?.header ?? {};
    return {
      id: lossId(volume, path, versionId, modTimeNs),
      bucket: volume,
      key: decodeObjectPath(path),
      versionId,
      ...contentOf(entry),
      reason,
      foundMs: this.context.clock.now(),
      modTimeNs: String(modTimeNs),
      isBitrot: false,
    };
  }

  unsaved(): LostVersion[] {
    return [...this.#unsaved.values()].map((record) => shown(record));
  }

  async list(after: string, kind: 'lost' | 'deleted' = 'lost'): Promise<LossPage> {
    const state = kind === 'lost' ? 'open' : kind;
    if (after === '') await this.#saveRemaining();
    const { ids, next } = await this.#page(state, after);
    if (state === 'open' && ids.length > 0 && this.#summary.count === 0) this.#summary = UNKNOWN;
    return { versions: await this.#review(state, ids), ...(next !== undefined && { next }) };
  }

  /** See `ObjectStore.lostKeys`. */
  async keys(bucket: string, prefix: string, after: string): Promise<LostKeys> {
    const { ids, next } = await this.#page('open', after);
    const lost = await this.#review('open', ids, (one) => one.bucket === bucket && one.key.startsWith(prefix));
    const current = lost.filter(({ isCurrent, isDeleteMarker }) => isCurrent !== false && !isDeleteMarker);
    return { keys: [...new Set(current.map(({ key }) => key))], next };
  }

  /** The first page is short, so that a status can show the first losses at once. */
  async #page(state: ListedState, after: string): Promise<{ ids: string[]; next: string | undefined }> {
    const size = after === '' ? LOSS_PAGE_SIZE : LONG_PAGE_SIZE;
    const ids: string[] = [];
    for await (const id of this.#records.ids(state, after)) if (ids.push(id) === size) break;
    return { ids, next: ids[size - 1] };
  }

  async summary(): Promise<LossSummary> {
    if (this.context.clock.monotonicMs() >= this.#restsUntilMs)
      await withLimit((this.#counting ??= this.#count().finally(() => (this.#counting = undefined))), SUMMARY_WAIT_MS);
    const { count, countedMs = 0 } = this.#summary;
    return count === 0 && this.context.clock.now() - countedMs > EMPTY_AGE_MAX_MS ? UNKNOWN : this.#summary;
  }

  /**
   * Called periodically. Stores the unsaved losses, and counts an empty list again before its count is too old for
   * `summary`. A status request then need not wait for busy drives to report that nothing is lost.
   */
  async refresh(): Promise<void> {
    await outcomeOf(this.#saveRemaining());
    const { count, countedMs = 0 } = this.#summary;
    if (count === 0 && this.context.clock.now() - countedMs > EMPTY_AGE_MAX_MS / 2) await this.summary();
  }

  async acknowledge(ids: readonly string[], { continues, onClosed }: AcknowledgeOptions = {}): Promise<number> {
    const recordOf = async (id: string): Promise<LossRecord | undefined> =>
      this.#unsaved.get(id) ?? (await this.#records.read('open', id)) ?? this.#records.read('deleted', id);
    const records = (await mapParallel([...new Set(ids)], CONCURRENCY, recordOf)).flatMap((record) => record ?? []);
    await forEachKey(records, async (ofKey) => {
      await this.#close(ofKey, (record) => {
        onClosed?.(shown(record));
        this.context.log.warn('the loss of a version was acknowledged', { ...shown(record) });
      });
      if (continues !== true || !ofKey.some(({ id }) => id === ids.at(-1))) await this.#clearKey(ofKey);
    });
    this.#restsUntilMs = 0;
    return records.length;
  }

  /** Tries again to store the records that only this process has. */
  async #saveRemaining(): Promise<void> {
    for (const record of this.#unsaved.values()) {
      const isKnown = (await this.#records.stateOf(record.id)) !== undefined;
      if (!isKnown && !(await outcomeOf(this.#records.write('open', record))).ok) return;
      if (!isKnown) await markLost(this.context, record);
      this.#unsaved.delete(record.id);
    }
  }

  /**
   * Removes the closed records of versions that have no remains on the drives any more. Until then, such a record keeps
   * the remains from being listed as a loss again. Throws read-quorum.
   */
  async prune(signal: AbortSignal): Promise<void> {
    const page: LossRecord[] = [];
    const prunePage = (): Promise<void> => forEachKey(page.splice(0), (ofKey) => this.#pruneKey(ofKey));
    for await (const id of this.#records.ids('closed')) {
      if (signal.aborted) return;
      const record = await this.#records.read('closed', id);
      if (record !== undefined && page.push(record) === LONG_PAGE_SIZE) await prunePage();
    }
    await prunePage();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await withLimit(Promise.resolve(this.#counting), SUMMARY_WAIT_MS);
  }

  async #pruneKey(records: RecordsOfKey): Promise<void> {
    const keyState = await keyStateOf(this.context, records[0]);
    await forEachParallel(records, CONCURRENCY, async (record) => {
      const { standing, hasRemains } = await standingOf(this.context, record, keyState);
      if (!hasRemains || standing === 'repaired') await this.#records.remove('closed', record.id);
    });
  }

  async #add(record: LossRecord, isDryRun: boolean): Promise<'open' | 'unsaved'> {
    if (record.isProbablyDeleted === true)
      return !isDryRun && (await outcomeOf(this.#records.write('deleted', record))).ok ? 'open' : 'unsaved';
    if (!this.#unsaved.has(record.id))
      this.context.log.error('a version is lost; "mts cluster losses" shows how to restore it', { ...shown(record) });
    if (!isDryRun && (await outcomeOf(this.#records.write('open', record))).ok) {
      this.#unsaved.delete(record.id);
      return 'open';
    }
    if (this.#unsaved.size < UNSAVED_MAX) this.#unsaved.set(record.id, record);
    return 'unsaved';
  }

  /**
   * Checks records against the drives, and returns the versions that are still lost, in the order of `ids`. The other
   * records are taken off their list; if that fails, the next check tries again.
   */
  async #review(
    state: ListedState,
    ids: readonly string[],
    isWanted: (record: LossRecord) => boolean = () => true,
  ): Promise<LostVersion[]> {
    const read = await mapParallel(ids, CONCURRENCY, (id) => this.#read(state, id));
    const records = read.flatMap((record) => (record !== undefined && isWanted(record) ? record : []));
    const lost = new Map<LossRecord, LostVersion>();
    await forEachKey(records, async (ofKey) => {
      if (this.#closing.signal.aborted) throw new StorageError('aborted', 'The server is stopping');
      const keyState = await keyStateOf(this.context, ofKey[0]);
      const [toClose, toRemove]: [LossRecord[], LossRecord[]] = [[], []];
      let needsHeal = false;
      await forEachParallel(ofKey, CONCURRENCY, async (record) => {
        const { standing, hasRemains } = await standingOf(this.context, record, keyState);
        needsHeal ||= standing === 'repaired';
        if (standing !== 'repaired' && standing !== 'replaced')
          lost.set(record, shown(record, standing === 'unknown' ? undefined : standing === 'current'));
        else (standing === 'replaced' && hasRemains ? toClose : toRemove).push(record);
      });
      if (needsHeal) await this.#heal(ofKey[0]);
      for (const record of toRemove) await outcomeOf(this.#remove(state, record));
      const [first, ...others] = toClose;
      if (first !== undefined) await outcomeOf(this.#close(toClose).then(() => this.#clearKey([first, ...others])));
    });
    return records.flatMap((record) => lost.get(record) ?? []);
  }

  /** Undefined if the record is gone, or belongs on the list of probable deletions, to which it is then moved. */
  async #read(state: ListedState, id: string): Promise<LossRecord | undefined> {
    const record = await this.#records.read(state, id);
    if (record === undefined || !(await isMisfiledDeletion(this.context, record))) return record;
    const moved = { ...record, reason: PROBABLY_DELETED, isProbablyDeleted: true };
    await outcomeOf(this.#records.write('deleted', moved).then(() => this.#records.remove('open', id)));
    return undefined;
  }

  async #close(records: readonly LossRecord[], onClosed?: (record: LossRecord) => void): Promise<void> {
    await forEachParallel(records, CONCURRENCY, async (record) => {
      await this.#records.write('closed', record);
      await this.#remove(listOf(record), record);
      this.#unsaved.delete(record.id);
      onClosed?.(record);
    });
  }

  /** Moves the remains of closed losses to the quarantine, and removes the records that are then no longer needed. */
  async #clearKey(records: RecordsOfKey): Promise<void> {
    await this.#heal(records[0]);
    await this.#pruneKey(records);
  }

  async #remove(state: ListedState, record: LossRecord): Promise<void> {
    await this.#records.remove(state, record.id);
    await removeMarks(this.context, record);
  }

  async #heal({ bucket, key }: LossRecord): Promise<void> {
    const path = encodeObjectPath(key);
    for (const pool of inUse(this.context).pools) await this.context.notices.healNow(setFor(pool, path), bucket, path);
  }

  /**
   * Counts the list. Never rejects. Meanwhile the summary is the previous count, or the partial count if that is
   * higher.
   */
  async #count(): Promise<void> {
    const { clock } = this.context;
    const startedMs = clock.monotonicMs();
    let counted = UNKNOWN;
    for (let after: string | undefined = ''; after !== undefined;) {
      const page: Outcome<LossPage> = await outcomeOf(this.list(after));
      if (!page.ok || this.#closing.signal.aborted) return;
      const { versions } = page.value;
      counted = {
        count: counted.count + versions.length,
        first: [...counted.first, ...versions].slice(0, LOSS_PAGE_SIZE),
      };
      if (counted.count > this.#summary.count) this.#summary = counted;
      after = page.value.next;
    }
    this.#summary = { ...counted, countedMs: clock.now() };
    const tookMs = clock.monotonicMs() - startedMs;
    if (counted.count > LOSS_PAGE_SIZE && tookMs > SUMMARY_WAIT_MS)
      this.#restsUntilMs = startedMs + tookMs * REST_FACTOR;
  }
}

function shown(
  { id, bucket, key, versionId, isDeleteMarker, size, reason, foundMs, isProbablyDeleted }: LossRecord,
  isCurrent?: boolean,
): LostVersion {
  return {
    id,
    bucket,
    key,
    versionId,
    isDeleteMarker,
    size,
    reason,
    foundMs,
    ...(isCurrent !== undefined && { isCurrent }),
    ...(isProbablyDeleted === true && { isProbablyDeleted }),
  };
}

interface AcknowledgeOptions {
  /**
   * True if the next call has more versions of the last ID's key. The heal of that key, which reads all its versions,
   * is then left to that call.
   */
  readonly continues?: boolean;
  readonly onClosed?: (version: LostVersion) => void;
}

export interface Losses {
  /** Absent in a store that keeps no list. */
  readonly documents?: LostDocuments;
  /** One page of the losses or the probable deletions, without the versions that have been restored. Throws read-quorum. */
  list(after: string, kind?: 'lost' | 'deleted'): Promise<LossPage>;
  /** Waits at most a second for a current count. Never rejects. */
  summary(): Promise<LossSummary>;
  /** The losses that this node has found but could not add to the stored list yet. */
  unsaved(): LostVersion[];
  /** Takes versions off the list, and returns how many of them were on it. */
  acknowledge(ids: readonly string[], options?: AcknowledgeOptions): Promise<number>;
}
