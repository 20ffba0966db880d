/** The store's healing: requested heals and background healing. */
import { errorStack, StorageError, type Schedule } from '../../../shared/base/index.js';
import { encodeObjectPath } from '../../../shared/format/index.js';
import type { StoredParity } from '../../../shared/health/index.js';
import { allSets, setFor, type Deployment, type ErasureSet } from '../../cluster/index.js';
import type { Activity } from '../activity.js';
import { inUse, isComplete, type StoreContext } from '../context.js';
import { keysOfSet } from '../list/set-keys.js';
import { LossList } from '../losses/loss-list.js';
import { outcomeOf } from '../outcomes.js';
import { agreeOnNewest } from '../read/drive-versions.js';
import { Inventory } from '../scan/inventory.js';
import { ParityHistory } from '../scan/parity-history.js';
import { Scanner, totalOf, type ScannerOptions } from '../scan/scanner.js';
import { storeSpace } from '../space/space.js';
import { DEFAULT_SPEEDS, type Speeds } from '../speeds.js';
import { PeriodicTask, Throttle, type JobStatus } from '../../jobs/index.js';
import { BackgroundHeals } from './background.js';
import type { DamageNotices } from './damage-notices.js';
import { DriveHeals } from './drive-heals.js';
import { DriveProblems } from './drive-problems.js';
import { Generations } from './generations.js';
import { HealQueue } from '../repair/heal-queue.js';
import { Healer } from './healer.js';
import { Journal } from './journal.js';
import { missingDirectories } from '../repair/lost-buckets.js';
import { RequestedHeals } from './on-request.js';
import { DriveQuarantine } from './quarantine.js';
import { healWholeDrive } from './tracker-file.js';
import type {
  BackgroundHealStatus,
  DriveHealStatus,
  DriveProblem,
  HealTarget,
  Healing,
  JournalStatus,
} from './types.js';
import type { DataUsage, ScannerStatus } from '../scan/types.js';
import type { HealItem, HealOptions } from '../repair/types.js';
import type { Documents } from '../documents.js';

/** This node's address in the cluster, and a way to notify the other nodes. */
export interface JobCluster {
  /** `host:port`. */
  readonly node: string;
  /** Wakes the job runners or the scanners of the other nodes; `usage` makes them rescan. Never rejects. */
  readonly announce: (what: 'jobs' | 'scanner' | 'usage') => Promise<void>;
}

export interface HealingOptions extends Pick<ScannerOptions, 'visitorsOf'> {
  /** A fixed pause between scan cycles. */
  readonly cycleMs?: (() => number | undefined) | undefined;
  readonly speeds?: (() => Speeds) | undefined;
  /** True while foreground requests are being served; by default, those of this store. */
  readonly isBusy?: (() => boolean) | undefined;
  /** The throttles that currently pace work on this node. Healing, the scanner and the other jobs share this set. */
  readonly activeThrottles?: Set<Throttle>;
  readonly cluster?: JobCluster | undefined;
  readonly context: StoreContext;
  /** Receives the damage that operations detect. */
  readonly notices: DamageNotices;
  /** Removes the old null version of a key from its pool after an overwrite has gone to another pool. */
  readonly replacedCopies?: { readonly add: DamageNotices['replaced']; close(): Promise<void> } | undefined;
  /** Throws read-quorum. */
  readonly listBuckets: () => Promise<readonly { readonly name: string; readonly createdMs: number }[]>;
  readonly schedule: Schedule;
  /** Small objects below `.minio.sys`. */
  readonly objects: Documents;
  readonly activity: Activity;
  /** Notifies other servers that a drive has been healed. Resolves when all reachable ones know. */
  readonly announceDrives?: (() => Promise<void>) | undefined;
}

/** Concurrent heals per set. The small objects of a drive rebuild do not count towards this limit. */
const SET_CONCURRENCY = 16;
const DRIVES_PAUSE_MS = 10_000;
const PRUNE_PAUSE_MS = 3_600_000;
/**
 * How often the counter on each drive (its generation) is raised. A drive that is replaced with an older copy of itself
 * then has too low a number, and is detected if that copy is older than this interval.
 */
const GENERATION_INTERVAL_MS = 60_000;
/** The scanner pauses at most once for this many keys. */
const SCAN_SLICE_KEYS = 200;
const DRY_RUN: HealOptions = { isDryRun: true, scan: 'normal', remove: false, recursive: false };

export class StoreHealing implements Healing {
  readonly space: Healing['space'];
  readonly quarantine: DriveQuarantine;
  readonly losses: LossList;
  /** Heals the damage that operations detect. */
  readonly noticed: BackgroundHeals;
  readonly #deployment: Deployment;
  readonly #queue = new HealQueue(SET_CONCURRENCY);
  readonly #problems: DriveProblems;
  readonly #healer: Healer;
  readonly #requested: RequestedHeals;
  readonly #generations: Generations;
  readonly #inventory: Inventory;
  readonly #scanner: Scanner;
  readonly #driveHeals: DriveHeals;
  readonly #journal: Journal;
  readonly #rounds: readonly PeriodicTask[];
  /**
   * For each set: the buckets that most of its drives have lost, and whose objects this process has already checked.
   */
  readonly #vanished = new Map<ErasureSet, readonly string[]>();
  #boot: Promise<void> | undefined;

  constructor(private readonly options: HealingOptions) {
    const { context, notices, schedule, objects, activity, cycleMs, cluster } = options;
    const { speeds = () => DEFAULT_SPEEDS, isBusy = () => activity.isBusy } = options;
    const node = cluster?.node ?? '';
    const { deployment, log, clock, random, locker } = context;
    const pacing = { clock, schedule, isBusy, active: options.activeThrottles };
    // Data is at risk until a drive rebuild ends, so the scanner slows down during a rebuild as it does for clients.
    const scanPacing = { ...pacing, isBusy: () => isBusy() || this.#driveHeals.isRunning };
    const queue = this.#queue;
    const listBuckets = (): Promise<string[]> => this.#newestFirst();
    // A bug in background work must not crash the server.
    const onFailure = (error: unknown): void =>
      log.error('a healing step failed; healing continues', {
        error: errorStack(error),
      });
    this.#deployment = deployment;
    this.quarantine = new DriveQuarantine(context, () => activity.change());
    const problems = (this.#problems = new DriveProblems(log));
    const losses = (this.losses = new LossList(context, objects));
    const healer = (this.#healer = new Healer({ context, quarantine: this.quarantine, problems, losses }));
    this.#requested = new RequestedHeals(healer, deployment, listBuckets);
    const noticed = (this.noticed = new BackgroundHeals({
      notices,
      queue,
      schedule,
      heal: async ({ set, volume, path, scan }) => {
        const items = await healer.inBackground({ set, volume, path }, { scan });
        return scan === 'normal'
          ? items
          : healer.checkTiers({ set, volume, path }, items, { isDryRun: false, isSuspect: true });
      },
      onFailure,
    }));
    const generations = (this.#generations = new Generations({
      deployment,
      log,
      clock,
    }));
    this.#inventory = new Inventory(objects, new ParityHistory(context, objects));
    this.space = storeSpace(context, this.#inventory, activity);
    const scanner = (this.#scanner = new Scanner({
      inventory: this.#inventory,
      deployment,
      inUse: context.inUse,
      locker,
      clock,
      log,
      queue,
      schedule,
      objects,
      listBuckets,
      heal: async (set, volume, path, scan, signal) => {
        const items = await healer.inBackground({ set, volume, path }, { scan, signal });
        noticed.count(items);
        return items;
      },
      onLosses: (set, slot) => healer.losses(set, slot, 'many objects'),
      changes: () => activity.changes,
      throttle: new Throttle({ ...scanPacing, speed: () => speeds().scanner, sliceItems: SCAN_SLICE_KEYS }),
      timing: () => ({ cycleMs: cycleMs?.(), pollMs: speeds().scanPollMs, restFactor: speeds().scanRestFactor }),
      visitorsOf: options.visitorsOf,
      random,
      node,
      announce: async () => cluster?.announce('scanner'),
      onFailure,
    }));
    const driveHeals = (this.#driveHeals = new DriveHeals(deployment, {
      clock,
      random,
      log,
      locker,
      queue,
      problems,
      listBuckets,
      healBucket: (bucket) => healer.bucket(bucket),
      heal: (set, volume, path, signal) =>
        healer.inBackground({ set, volume, path }, { scan: 'normal', signal, isLikely: true }),
      uploadsOf: (set) => healer.uploadsOf(set),
      healUpload: (set, directory, signal) => healer.upload(set, directory, { isDryRun: false, signal }),
      throttle: new Throttle({ ...pacing, speed: () => speeds().heal }),
      workers: () => speeds().healWorkers,
      schedule,
      node,
      onRebuilt: (set, slot, drive) => generations.catchUp(set, slot, drive),
      onHealthy: async () => options.announceDrives?.(),
      total: () => {
        const { objects: versions, bytes } = totalOf(scanner.usage());
        const setCount = allSets(deployment).length;
        return { objects: Math.round(versions / setCount), bytes: Math.round(bytes / setCount) };
      },
    }));
    const journal = (this.#journal = new Journal({
      deployment,
      queue,
      locker,
      log,
      problems,
      heal: async (missed, confirm) => noticed.count(await healer.missed(missed, confirm)),
      healDiffering: (set, bucket, signal) => this.#healDiffering(set, bucket, signal),
      healWholeDrive: (set, slot) => healWholeDrive(set, slot, clock),
    }));
    const rounds = (pauseMs: number | (() => number), round: (signal: AbortSignal) => Promise<void>): PeriodicTask =>
      new PeriodicTask(schedule, pauseMs, round, onFailure);
    this.#rounds = [
      rounds(
        () => journal.pauseMs,
        async (signal) => {
          await generations.checkDrives();
          await journal.round(signal);
        },
      ),
      rounds(DRIVES_PAUSE_MS, (signal) => this.#findLostBuckets(signal)),
      rounds(DRIVES_PAUSE_MS, () => losses.refresh()),
      rounds(
        PRUNE_PAUSE_MS,
        async (signal) => void (scanner.status().isLeader && (await outcomeOf(losses.prune(signal)))),
      ),
      rounds(GENERATION_INTERVAL_MS, () => generations.increment()),
      ...allSets(deployment).map((set) => rounds(DRIVES_PAUSE_MS, (signal) => driveHeals.round(set, signal))),
    ];
  }

  heal(target: HealTarget, options: HealOptions): AsyncGenerator<HealItem, void> {
    return this.#requested.heal(target, options);
  }

  /** See `ObjectStore.mayBeLost`. */
  async mayBeLost(bucket: string, key: string, readVersionId?: string): Promise<boolean> {
    const [{ context }, path] = [this.options, encodeObjectPath(key)];
    for (const set of inUse(context).pools.map((pool) => setFor(pool, path))) {
      // A heal reads all versions of the key, so check first whether there is a reason for one.
      if (await agreeOnNewest(set, bucket, path)) continue;
      const items = await this.#healer.onRequest(set, bucket, key, DRY_RUN);
      const newest = items.find(({ isRemains, isAccepted }) => isRemains !== true && isAccepted !== true);
      if (newest === undefined || newest.isDeleteMarker || newest.versionId === readVersionId) continue;
      if (newest.outcome !== 'dangling' && newest.outcome !== 'failed') continue;
      context.notices.damaged(set, bucket, path, 'normal');
      return true;
    }
    return false;
  }

  problems(): DriveProblem[] {
    return allSets(this.#deployment).flatMap(({ drives }) =>
      drives.flatMap((drive) => (drive && this.#problems.of(drive)) ?? []),
    );
  }

  driveHeals(): DriveHealStatus[] {
    return this.#driveHeals.status();
  }

  background(): BackgroundHealStatus {
    return this.noticed.status();
  }

  scanner(): ScannerStatus {
    return this.#scanner.status();
  }

  scannerJob(): Promise<JobStatus | undefined> {
    return this.#scanner.job();
  }

  wakeScanner({ rescans = false } = {}): void {
    if (rescans) this.#scanner.rescan();
    else this.#scanner.wake();
  }

  usage(): DataUsage {
    return this.#scanner.usage();
  }

  storedParity(set: ErasureSet): StoredParity {
    return this.#inventory.parityOf(set);
  }

  recordParity(): Promise<void> {
    return this.#inventory.history.record();
  }

  journal(without?: string): Promise<JournalStatus[]> {
    return this.#journal.status(without);
  }

  /**
   * Detects drives that were replaced with an older copy of themselves. This must precede the first request, or such a
   * drive's lack of an object would count as evidence that the object does not exist.
   */
  async prepare(): Promise<void> {
    await this.#scanner.loadLastResult();
    await this.#generations.checkDrives();
  }

  start(): void {
    this.#boot ??= this.recordParity().then(() => this.#healBuckets());
    this.options.notices.replaced = this.options.replacedCopies?.add;
    for (const rounds of this.#rounds) rounds.start();
    this.#scanner.start();
  }

  async close(): Promise<void> {
    // Abort the tasks before closing the queue, so that they treat its errors as an interruption and not as failures.
    const loops = [this.#scanner, ...this.#rounds].map((loop) => loop.close());
    this.#queue.close();
    await Promise.all([
      this.#boot,
      ...loops,
      this.noticed.close(),
      this.losses.close(),
      this.options.replacedCopies?.close(),
    ]);
  }

  async #newestFirst(): Promise<string[]> {
    const buckets = await this.options.listBuckets();
    return [...buckets].sort((a, b) => b.createdMs - a.createdMs).map(({ name }) => name);
  }

  /** Heals all bucket directories at startup. They are cheap to check, and no object can be healed without them. */
  async #healBuckets(): Promise<void> {
    try {
      for (const bucket of await this.#newestFirst()) this.noticed.count([await this.#healer.bucket(bucket)]);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.options.context.log.warn('checking the bucket directories failed', { reason: error.message });
    }
  }

  /**
   * Detects bucket directories that were manually deleted from a drive, or whose creation was interrupted. It compares
   * the drives' lists of buckets, so it need not check each object.
   */
  async #findLostBuckets(signal: AbortSignal): Promise<void> {
    const inUseNow = allSets(inUse(this.options.context));
    for (const set of allSets(this.#deployment)) {
      const { incomplete, belowQuorum, halfCreated } = await missingDirectories(
        set,
        inUseNow.includes(set) ? inUseNow[0] : set,
      );
      for (const bucket of incomplete) await this.#healer.bucket(bucket);
      if (isComplete(set)) await outcomeOf(this.#checkVanished(set, belowQuorum, signal));
      // Create the directories only after the check above: in an existing directory, lost objects would look deleted.
      for (const bucket of halfCreated) await this.#healer.bucket(bucket);
    }
  }

  /** Checks the buckets that most drives of the set lack, because the scanner does not list those. */
  async #checkVanished(set: ErasureSet, buckets: readonly string[], signal: AbortSignal): Promise<void> {
    const checked: string[] = [];
    for (const bucket of buckets)
      if (this.#vanished.get(set)?.includes(bucket) || (await this.#healDiffering(set, bucket, signal)))
        checked.push(bucket);
    this.#vanished.set(set, checked);
  }

  /** Heals the keys on which the drives disagree. False if the bucket has no settings, as after its deletion. */
  async #healDiffering(set: ErasureSet, volume: string, signal: AbortSignal): Promise<boolean> {
    const settings = await outcomeOf(this.options.objects.find(`buckets/${volume}/.metadata.bin`));
    if (settings.ok && settings.value === undefined) return false;
    for await (const { key, isSame } of keysOfSet(set, volume, { prefix: '', from: '', signal }))
      if (!isSame)
        await this.#healer.inBackground({ set, volume, path: encodeObjectPath(key) }, { scan: 'normal', signal });
    return true;
  }
}
