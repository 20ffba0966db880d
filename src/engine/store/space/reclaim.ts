/**
 * Frees the disk space that nothing uses. Decisions are based on the drives' current state, never on the scanner's last
 * count. A run stores no progress, so it works on full drives. After an interruption, the next run frees the rest.
 *
 * An orphan is data that no xl.meta refers to. It is moved to the quarantine, from where it can still be restored.
 */
import { isStorageError, orUndefined, plural, StorageError, sum } from '../../../shared/base/index.js';
import {
  decodeObjectPath,
  entryDataDir,
  MULTIPART_FOLDER,
  parseXlMetaIndex,
  SYSTEM_VOLUME,
} from '../../../shared/format/index.js';
import {
  addSpace,
  useOf,
  addTally,
  type ReclaimList,
  type ReclaimOptions,
  type ReclaimResult,
  type SpaceTally,
} from '../../../shared/space/index.js';
import { allSets, type ErasureSet, type Held } from '../../cluster/index.js';
import type { Drive, Measured, Orphan } from '../../drive/index.js';
import { inUse, withLock, type StoreContext } from '../context.js';
import { hashOf } from '../repair/quarantine-entry.js';
import { quarantineAction } from '../repair/quarantine-orphans.js';
import { slotName, sweepInto, WHOLE_BUCKET } from '../scan/space-count.js';

const EXAMPLES_MAX = 100;
/** The most orphans in one run. Each becomes a quarantine entry, and the whole quarantine is listed in one response. */
const ORPHANS_MAX = 10_000;
/**
 * Every drive of a set reports the same orphans, so their paths are remembered, up to this many. A forgotten orphan is
 * only checked a second time.
 */
const SEEN_MAX = 100_000;
const NOT_SHOWN = 'it has changed since the preview; run the command again';
const USAGE_CACHES = ['.usage-cache.bin', '.usage-cache.bin.bkp'];

export class Reclaim {
  readonly #tally: SpaceTally = {};
  readonly #orphans: ReclaimResult['orphans'] = { count: 0, examples: [] };
  readonly #kept: ReclaimResult['kept'] = { count: 0, examples: [] };
  readonly #failures: ReclaimResult['failures'] = { count: 0, examples: [] };
  readonly #seen = new Set<string>();
  /**
   * The number of inodes that a dry run found at each location, by a hash of the location. A real run skips a location
   * that has more inodes than the dry run showed to the operator.
   */
  readonly #shown: Map<string, number>;
  readonly #beganMs: number;

  constructor(
    private readonly context: StoreContext,
    private readonly options: ReclaimOptions,
    private readonly signal: AbortSignal,
  ) {
    this.#beganMs = context.clock.monotonicMs();
    this.#shown = new Map([...new URLSearchParams(options.shown)].map(([id, inodes]) => [id, Number(inodes)]));
  }

  async run(): Promise<ReclaimResult> {
    const { context, options } = this;
    for (const set of allSets(inUse(context)))
      await this.#attempt(async () => {
        // Free space first: on a full drive, the quarantine entries of the orphans could not be written otherwise.
        await this.#removeUnused(set);
        if (!options.withOrphans) return;
        this.#seen.clear();
        await Promise.all(healthyDrives(set).map((drive) => this.#attempt(() => this.#findOrphans(set, drive))));
      });
    const tally = this.#tally;
    if (tally.unreadable !== undefined)
      note(
        this.#failures,
        `${plural(tally.unreadable.inodes, 'path')} could not be read: check the drives' permissions`,
      );
    if (this.#isAtLimit)
      note(
        this.#failures,
        `A run ends after ${ORPHANS_MAX} orphaned directories: review the quarantine, then run it again`,
      );
    const [leftovers, caches, orphaned] = [useOf(tally, 'leftovers'), useOf(tally, 'caches'), useOf(tally, 'orphaned')];
    if (!options.isDryRun)
      context.log.info('disk space was reclaimed', {
        removedBytes: leftovers.bytes + caches.bytes,
        quarantinedBytes: orphaned.bytes,
      });
    const lists = { orphans: this.#orphans, kept: this.#kept, failures: this.#failures };
    const shown = options.isDryRun ? [...this.#shown].map((pair) => pair.join('=')).join('&') : undefined;
    return { leftovers, caches, orphaned, recent: useOf(tally, 'recent'), ...lists, shown };
  }

  /**
   * In a dry run, records the location's number of inodes. In a real run, returns false if the location has more inodes
   * than the dry run that the operator confirmed (`options.shown`) found there.
   */
  #isShown(place: string, inodes: number): boolean {
    if (this.options.isDryRun && inodes > 0) this.#shown.set(hashOf(place), inodes);
    return this.options.shown === undefined || inodes <= (this.#shown.get(hashOf(place)) ?? 0);
  }

  /** The minimum age, raised by the time that this run has taken, so that files are judged as of its start. */
  get #ageMinMs(): number {
    return this.options.olderThanMs + this.context.clock.monotonicMs() - this.#beganMs;
  }

  get #isAtLimit(): boolean {
    return this.#orphans.count >= ORPHANS_MAX;
  }

  async #attempt(work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.signal.throwIfAborted();
      if (!isStorageError(error)) throw error;
      const { drive = '' } = error;
      const reason = error.message.includes(drive) ? error.message : `${drive}: ${error.message}`;
      if (!this.#failures.examples.includes(reason)) note(this.#failures, reason);
    }
  }

  async #removeUnused(set: ErasureSet): Promise<void> {
    const { context, signal } = this;
    // First test that every drive supports `Drive.sweep`, the call that removes the files, and remove nothing
    // otherwise. MinIO's caches are erasure-coded objects, so a drive that was left out would keep useless shards of
    // them.
    const probe = { kind: 'preview', path: 'format.json', olderThanMs: 0 } as const;
    await Promise.all(onlineDrives(set).map((drive) => sweepInto({}, drive, probe, () => undefined)));
    const lists = await Promise.all(
      onlineDrives(set).map((drive) => orUndefined(drive.listDir(SYSTEM_VOLUME, 'buckets'), 'file-not-found')),
    );
    const buckets = [...new Set(lists.flatMap((names) => names ?? []))].filter((name) => /^[^.].*\/$/.test(name));
    const caches = buckets.flatMap((bucket) => [...USAGE_CACHES, '.metacache'].map((name) => bucket + name));
    const paths = [...USAGE_CACHES, ...caches].map((path) => `buckets/${path}`);
    for (const path of ['tmp-old', 'tmp/.trash', MULTIPART_FOLDER, ...paths]) {
      const olderThanMs = this.#ageMinMs;
      const sweep = async (kind: 'preview' | 'remove'): Promise<SpaceTally> => {
        const tally: SpaceTally = {};
        const sweepDrive = (drive: Drive): Promise<void> =>
          this.#attempt(() => sweepInto(tally, drive, { kind, path, olderThanMs }, () => signal.throwIfAborted()));
        await Promise.all(onlineDrives(set).map(sweepDrive));
        return tally;
      };
      const work = async (): Promise<void> => {
        const found = await sweep('preview');
        if (this.#isShown(`${set.id}/${path}`, useOf(found, 'leftovers').inodes + useOf(found, 'caches').inodes))
          addTally(this.#tally, this.options.isDryRun ? found : await sweep('remove'));
        else note(this.#kept, { path: `${SYSTEM_VOLUME}/${path}`, reason: NOT_SHOWN });
      };
      // Take the path's object lock: a usage cache is an object, and a heal must not find it half removed.
      await withLock(context, `${SYSTEM_VOLUME}/${path}`, work, signal);
    }
  }

  async #findOrphans(set: ErasureSet, drive: Drive): Promise<void> {
    for (const { name: bucket } of await drive.listVolumes()) {
      const found: Orphan[] = [];
      const onMeasured = ({ orphans }: Measured): void => orphans.forEach((orphan) => found.push(orphan));
      for await (const _ of drive.walk(bucket, { ...WHOLE_BUCKET, onMeasured, signal: this.signal })) {
        await this.#handle(set, bucket, found.splice(0));
        if (this.#isAtLimit) return;
      }
      await this.#handle(set, bucket, found);
    }
  }

  async #handle(set: ErasureSet, bucket: string, orphans: readonly Orphan[]): Promise<void> {
    for (const orphan of orphans) {
      const path = `${bucket}/${orphan.path}/${orphan.dataDir}`;
      if (this.#isAtLimit || this.#seen.has(path)) continue;
      if (this.#seen.size >= SEEN_MAX) this.#seen.clear();
      this.#seen.add(path);
      const work = async (lock: Held): Promise<void> => {
        const reason = await this.#quarantine(set, bucket, orphan, lock);
        if (reason !== undefined) note(this.#kept, { path, reason });
      };
      await this.#attempt(() => withLock(this.context, `${bucket}/${orphan.path}`, work, this.signal));
    }
  }

  /**
   * Quarantines one orphan, or returns the reason why it must stay. An orphan that is too recent also stays, but no
   * reason is returned for it.
   */
  async #quarantine(set: ErasureSet, bucket: string, orphan: Orphan, lock: Held): Promise<string | undefined> {
    const { path, dataDir } = orphan;
    const drives = healthyDrives(set);
    const ageMinMs = this.#ageMinMs;
    const states = await Promise.all(
      drives.map(async (drive) => ({ drive, ...(await drive.handleOrphan(bucket, orphan, { kind: 'check' })) })),
    );
    const blocked = states.find(({ obstacle }) => obstacle !== undefined);
    if (blocked !== undefined) return `${blocked.obstacle} on ${blocked.drive.endpoint}`;
    const holders = states.filter(({ inodes }) => inodes > 0);
    if (holders.length === 0 || holders.some(({ ageMs }) => ageMs < ageMinMs)) {
      for (const { bytes, inodes } of holders) addSpace(this.#tally, 'recent', bytes, inodes);
      return undefined;
    }
    const versions = new Set(await Promise.all(drives.map((drive) => versionsOn(drive, bucket, path))));
    if (versions.size > 1) return 'the drives disagree on the versions of its key; run "mts admin heal" first';
    if (!this.#isShown(`${set.id}/${bucket}/${path}/${dataDir}`, sum(holders.map(({ inodes }) => inodes))))
      return NOT_SHOWN;
    const size = sum(holders.map(({ bytes }) => bytes));
    const action = quarantineAction(set, {
      bucket,
      object: decodeObjectPath(path),
      dataDir,
      size,
      quarantinedMs: this.context.clock.now(),
      reason: `orphaned data: ${versions.has('') ? 'no drive has metadata for' : 'no version uses'} the directory ${dataDir}`,
    });
    for (const { drive, bytes, inodes } of holders) {
      if (!this.options.isDryRun) {
        const { obstacle } = await lock.on(drive).handleOrphan(bucket, orphan, action);
        if (obstacle !== undefined) return `${obstacle} on ${drive.endpoint}`;
      }
      addSpace(this.#tally, 'orphaned', bytes, inodes);
    }
    note(this.#orphans, { path: `${bucket}/${path}/${dataDir}`, bytes: size });
    return undefined;
  }
}

function note<Example>(list: ReclaimList<Example>, example: Example): void {
  if (list.count++ < EXAMPLES_MAX) list.examples.push(example);
}

/** A text that is equal on drives with the same versions of a key, and empty without any. */
async function versionsOn(drive: Drive, bucket: string, path: string): Promise<string> {
  const bytes = await orUndefined(drive.readXlMeta(bucket, path, { inline: false }), 'file-not-found');
  const versions = bytes === undefined ? [] : parseXlMetaIndex(bytes).versions;
  return versions.map((entry) => `${entry.header.versionId} ${entry.header.modTimeNs} ${entryDataDir(entry)}`).join();
}

/** The set's drives. Throws precondition-failed unless all of them are online. */
function onlineDrives(set: ErasureSet): Drive[] {
  return set.drives.map((drive, slot) => {
    if (drive?.state === 'online') return drive;
    const message = `${slotName(set, slot)} is ${drive?.state ?? 'offline'}, so its erasure set was skipped: bring it online`;
    throw new StorageError('precondition-failed', message);
  });
}

/**
 * Like `onlineDrives`, but also throws while a drive is being rebuilt. That drive still lacks versions, so its metadata
 * cannot prove that data is orphaned.
 */
function healthyDrives(set: ErasureSet): Drive[] {
  const drives = onlineDrives(set);
  const healing = drives.find((drive) => set.isHealing(drive));
  if (healing === undefined) return drives;
  const message = `${healing.endpoint} is being rebuilt, so the orphaned data of its erasure set stays: retry afterwards`;
  throw new StorageError('precondition-failed', message);
}
