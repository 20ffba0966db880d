/** Healing as the store offers it: what was asked for, and what goes on in the background. */
import { StorageError } from '../../base/index.js';
import { allSets, type Deployment } from '../../cluster/index.js';
import type { Activity } from '../activity.js';
import type { StoreContext } from '../context.js';
import { Scanner, type ScannerOptions } from '../scan/scanner.js';
import type { SystemObjects } from '../system-objects.js';
import { PeriodicTask, sleep, type Schedule } from '../../jobs/index.js';
import { BackgroundHeals } from './background.js';
import type { DamageNotices } from './damage-notices.js';
import { DriveHeals } from './drive-heals.js';
import { DriveProblems } from './drive-problems.js';
import { Generations } from './generations.js';
import { HealQueue } from './heal-queue.js';
import { Healer } from './healer.js';
import { Journal } from './journal.js';
import { missingFolders } from './lost-buckets.js';
import { RequestedHeals } from './on-request.js';
import { DriveQuarantine } from './quarantine.js';
import { healWholeDrive } from './tracker-file.js';
import type {
  BackgroundHealStatus,
  DataUsage,
  DriveHealStatus,
  DriveProblem,
  HealItem,
  HealOptions,
  HealTarget,
  Healing,
  JournalStatus,
  ScannerStatus,
} from './types.js';

export interface HealingOptions extends Pick<ScannerOptions, 'expiryOf' | 'hooksOf' | 'cycleMs'> {
  readonly context: StoreContext;
  /** Where operations tell what they notice. */
  readonly notices: DamageNotices;
  /** Throws read-quorum. */
  readonly listBuckets: () => Promise<readonly { readonly name: string; readonly createdMs: number }[]>;
  readonly schedule: Schedule;
  /** Small objects below `.minio.sys`. */
  readonly objects: SystemObjects;
  readonly activity: Activity;
  /** Tells other servers that a drive has been healed; resolves when those that answer know. */
  readonly announceDrives?: (() => Promise<void>) | undefined;
}

/** Of all heals of a set: small objects wait for their drive's journal, which takes many at once. */
const SET_OBJECTS_AT_ONCE = 16;
/** A drive that is back has what it missed soon after: within this and the time to notice that it is back. */
const JOURNAL_PAUSE_MS = 5000;
const DRIVES_PAUSE_MS = 10_000;
const SCAN_PAUSE_MS = 60_000;
/** An old copy of a drive is recognized when it is older than this. */
const RAISE_PAUSE_MS = 60_000;
const YIELD_MS_MAX = 250;

export class StoreHealing implements Healing {
  readonly quarantine: DriveQuarantine;
  /** Heals what operations noticed. */
  readonly noticed: BackgroundHeals;
  readonly #deployment: Deployment;
  readonly #queue = new HealQueue(SET_OBJECTS_AT_ONCE);
  readonly #troubles: DriveProblems;
  readonly #healer: Healer;
  readonly #requested: RequestedHeals;
  readonly #generations: Generations;
  readonly #scanner: Scanner;
  readonly #driveHeals: DriveHeals;
  readonly #journal: Journal;
  readonly #rounds: readonly PeriodicTask[];
  #boot: Promise<void> | undefined;

  /** Each part is given what was opened before it. */
  constructor(private readonly options: HealingOptions) {
    const { context, notices, schedule, objects, activity, expiryOf, cycleMs } = options;
    const { deployment, log, clock, random, locker } = context;
    const queue = this.#queue;
    const listBuckets = (): Promise<string[]> => this.#newestFirst();
    // A mistake in the background must not take the server with it.
    const onFailure = (error: unknown): void =>
      log.error('a healing step failed; healing continues', {
        error: error instanceof Error ? (error.stack ?? error.message) : String(error),
      });
    this.#deployment = deployment;
    this.quarantine = new DriveQuarantine(context);
    const troubles = (this.#troubles = new DriveProblems(log));
    const healer = (this.#healer = new Healer({ context, quarantine: this.quarantine, troubles }));
    this.#requested = new RequestedHeals(healer, deployment, listBuckets);
    const noticed = (this.noticed = new BackgroundHeals({
      notices,
      queue,
      schedule,
      heal: ({ set, volume, path, scan }) => healer.inBackground({ set, volume, path }, { scan }),
      onFailure,
    }));
    const generations = (this.#generations = new Generations({
      deployment,
      log,
      clock,
      changes: () => activity.changes,
    }));
    const scanner = (this.#scanner = new Scanner({
      deployment,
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
      isBusy: () => activity.isBusy,
      expiryOf,
      hooksOf: options.hooksOf,
      cycleMs,
    }));
    const driveHeals = (this.#driveHeals = new DriveHeals(deployment, {
      clock,
      random,
      log,
      locker,
      queue,
      troubles,
      listBuckets,
      healBucket: (bucket) => healer.bucket(bucket),
      heal: async (set, volume, path, modTimeMaxNs, signal) => {
        const startedMs = clock.monotonicMs();
        const items = await healer.inBackground(
          { set, volume, path },
          { scan: 'normal', modTimeMaxNs, signal, isLikely: true },
        );
        // Requests get at least half of what the drives can do.
        if (activity.isBusy) await sleep(schedule, Math.min(clock.monotonicMs() - startedMs, YIELD_MS_MAX), signal);
        return items;
      },
      onFilled: (set, slot, drive) => generations.catchUp(set, slot, drive),
      onWhole: async () => options.announceDrives?.(),
      total: () => totalOf(scanner.usage(), deployment),
    }));
    const journal = (this.#journal = new Journal({
      deployment,
      queue,
      locker,
      log,
      troubles,
      heal: async (missed, confirm) => noticed.count(await healer.missed(missed, confirm)),
      healWholeDrive: (set, slot) => healWholeDrive(set, slot, clock),
    }));
    const rounds = (pauseMs: number | (() => number), round: (signal: AbortSignal) => Promise<void>): PeriodicTask =>
      new PeriodicTask(schedule, pauseMs, round, onFailure);
    this.#rounds = [
      rounds(JOURNAL_PAUSE_MS, async (signal) => {
        await generations.judge();
        await journal.round(signal);
      }),
      rounds(DRIVES_PAUSE_MS, () => this.#findLostBuckets()),
      rounds(RAISE_PAUSE_MS, () => generations.raise()),
      rounds(
        () => cycleMs?.() ?? SCAN_PAUSE_MS,
        (signal) => scanner.round(signal),
      ),
      ...allSets(deployment).map((set) => rounds(DRIVES_PAUSE_MS, (signal) => driveHeals.round(set, signal))),
    ];
  }

  heal(target: HealTarget, options: HealOptions): AsyncGenerator<HealItem, void> {
    return this.#requested.heal(target, options);
  }

  troubles(): DriveProblem[] {
    return allSets(this.#deployment).flatMap(({ drives }) =>
      drives.flatMap((drive) => (drive && this.#troubles.of(drive)) ?? []),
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

  usage(): DataUsage {
    return this.#scanner.usage();
  }

  journal(): Promise<JournalStatus[]> {
    return this.#journal.status();
  }

  /** Judges the drives before the first request: an old copy must prove nothing. */
  async prepare(): Promise<void> {
    await this.#scanner.learn();
    await this.#generations.judge();
  }

  start(): void {
    this.#boot ??= this.#healBuckets();
    for (const rounds of this.#rounds) rounds.start();
  }

  async close(): Promise<void> {
    this.#queue.close();
    await Promise.all([this.#boot, ...this.#rounds.map((rounds) => rounds.close()), this.noticed.close()]);
    this.#scanner.close();
  }

  async #newestFirst(): Promise<string[]> {
    const buckets = await this.options.listBuckets();
    return [...buckets].sort((a, b) => b.createdMs - a.createdMs).map(({ name }) => name);
  }

  /** Folders of buckets cost little to look at, and everything else needs them. */
  async #healBuckets(): Promise<void> {
    try {
      for (const bucket of await this.#newestFirst()) this.noticed.count([await this.#healer.bucket(bucket)]);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.options.context.log.warn('checking the bucket directories failed', { reason: error.message });
    }
  }

  /** What is taken from a drive by hand is noticed without a look at each object. */
  async #findLostBuckets(): Promise<void> {
    for (const set of allSets(this.#deployment))
      for (const bucket of await missingFolders(set)) await this.#healer.bucket(bucket);
  }
}

/** What a set holds of what was counted, about. */
function totalOf({ buckets }: DataUsage, deployment: Deployment): { readonly objects: number; readonly bytes: number } {
  const setCount = allSets(deployment).length;
  let objects = 0;
  let bytes = 0;
  for (const usage of buckets.values()) {
    objects += usage.versions + usage.deleteMarkers;
    bytes += usage.size;
  }
  return { objects: Math.round(objects / setCount), bytes: Math.round(bytes / setCount) };
}
