/**
 * Walks all keys of all drives from time to time (walk.ts): heals what drives disagree on (drive-check.ts) and counts what the buckets hold
 * (bucket-count.ts). One server of a deployment does it. It begins only where something changed, or when nothing was looked at for long.
 */
import { StorageError, isStorageError, type Log } from '../../base/index.js';
import { allSets, type Deployment, type ErasureSet, type LockHandle, type Locker } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME, decodeUsageJson, encodeUsageJson, type BucketUsage } from '../../format/index.js';
import { SYSTEM_PREFIXES } from '../heal/system-prefixes.js';
import type { DataUsage, HealItem, ScannerStatus } from '../heal/types.js';
import type { SetKey } from '../list/set-keys.js';
import { outcomeOf } from '../outcomes.js';
import type { SystemObjects } from '../system-objects.js';
import { BucketCount } from './bucket-count.js';
import type { BucketExpiry } from './bucket-expiry.js';
import { DEEP_STEPS, DriveCheck, type CyclePlan, type DriveCheckOptions } from './drive-check.js';
import type { BucketScan, ScanVisitor } from './hooks.js';
import { STATE_PATH, USAGE_PATH } from './last-count.js';
import { walkKeys, type Pace, type Visitor } from './walk.js';

export interface ScannerOptions extends DriveCheckOptions, Pace {
  readonly deployment: Deployment;
  readonly locker: Locker;
  readonly log: Log;
  readonly objects: SystemObjects;
  /** Throws read-quorum. */
  readonly listBuckets: () => Promise<readonly string[]>;
  /** Changes that this server made since it started. */
  readonly changes: () => number;
  /** Who removes what the rules of a bucket let go at that time; undefined where it has none. */
  readonly expiryOf: (bucket: string, nowMs: number) => Promise<BucketExpiry | undefined>;
  readonly hooksOf: (scan: Omit<BucketScan, 'settings'>) => Promise<readonly ScanVisitor[]>;
  /** Pause between walks, whether anything changed or not; undefined: as it is worth while. */
  readonly cycleMs?: (() => number | undefined) | undefined;
}

const LEADER_LOCK = `${SYSTEM_VOLUME}/leader.lock`;
const LOCK_WAIT_MS = 1000;
/** Every bitrot hash is checked in steps of an hour. */
const DEEP_STEP_MS = 3_600_000;
/** Nothing changed: rot and what people do to drives by hand is looked for twice a day. */
const IDLE_CYCLE_MS = 12 * 3_600_000;
/** Rules let objects go at midnight (UTC). */
const DAY_MS = 24 * 3_600_000;
/** After a cycle the drives rest for this many times what it took, whatever changes. */
const REST_FACTOR = 10;

/** Walks come twice a day. A clock that is further ahead of the last one may be wrong: nothing expires for a day, so that it can be set right. */
const AHEAD_MAX_MS = 30 * 24 * 3_600_000;
const DOUBT_MS = 24 * 3_600_000;

interface ScanState {
  readonly cycle: number;
  /** 0 before the first. */
  readonly finishedMs: number;
  /** Until when deep looks were made, and the step that comes next. */
  readonly deepMs: number;
  readonly deepStep: number;
  /** Until when the clock is in doubt. */
  readonly doubtMs?: number | undefined;
}

const NOTHING_SCANNED: ScanState = { cycle: 0, finishedMs: 0, deepMs: 0, deepStep: 0 };

const dayOf = (ms: number): number => Math.floor(ms / DAY_MS);

export class Scanner {
  #lock: LockHandle | undefined;
  #isRunning = false;
  #state: ScanState | undefined;
  #startedMs: number | undefined;
  #usage: DataUsage = { lastUpdateMs: undefined, buckets: new Map() };
  #bucket = '';
  #scanned = 0;
  #checked = 0;
  #seenChanges = '';
  #tookMs = 0;

  constructor(private readonly options: ScannerOptions) {}

  status(): ScannerStatus {
    const { cycle = 0, finishedMs } = this.#state ?? {};
    return {
      isLeader: this.#isLeader,
      isRunning: this.#isRunning,
      cycle,
      startedMs: this.#startedMs,
      finishedMs: finishedMs === 0 ? undefined : finishedMs,
      bucket: this.#bucket,
      scanned: this.#scanned,
      checked: this.#checked,
    };
  }

  usage(): DataUsage {
    return this.#usage;
  }

  /** One look at whether a cycle is due, and the cycle. Throws aborted. */
  async round(signal: AbortSignal): Promise<void> {
    try {
      const lock = await this.#lead(signal);
      // Another server scans: its count is everybody's.
      if (lock === undefined) return await this.learn();
      this.#state = await this.#load();
      if (await this.#isDue()) await this.#cycle(AbortSignal.any([signal, lock.signal]));
    } catch (error) {
      if (!(error instanceof StorageError) || signal.aborted) throw error;
      this.options.log.warn('the scanner stopped and will restart later', { reason: error.message });
    } finally {
      this.#isRunning = false;
    }
  }

  /** Lets another server scan. */
  close(): void {
    this.#lock?.release();
    this.#lock = undefined;
  }

  get #isLeader(): boolean {
    return this.#lock?.signal.aborted === false;
  }

  /** The leader's lock, kept from round to round so that one server's memory decides what changed; undefined where another has it. */
  async #lead(signal: AbortSignal): Promise<LockHandle | undefined> {
    if (this.#isLeader) return this.#lock;
    this.#lock?.release();
    this.#lock = undefined;
    try {
      this.#lock = await this.options.locker.acquire([LEADER_LOCK], 'write', { timeoutMs: LOCK_WAIT_MS, signal });
    } catch (error) {
      if (!isStorageError(error, 'timed-out', 'write-quorum')) throw error;
    }
    return this.#lock;
  }

  /** Takes the last count from the drives. */
  async learn(): Promise<void> {
    const state = await outcomeOf(this.#load());
    if (state.ok) this.#state = state.value;
  }

  async #isDue(): Promise<boolean> {
    const { clock, cycleMs } = this.options;
    const finishedMs = this.#state?.finishedMs ?? 0;
    const idleMs = clock.now() - finishedMs;
    return (
      cycleMs?.() !== undefined ||
      idleMs >= IDLE_CYCLE_MS ||
      // The clock was set back.
      idleMs < 0 ||
      // Of a walk that midnight came upon, a part was before it.
      dayOf(clock.now()) > dayOf(this.#startedMs ?? finishedMs) ||
      (idleMs >= this.#tookMs * REST_FACTOR && (await this.#changeMark()) !== this.#seenChanges)
    );
  }

  /** Differs where something may have changed: what other servers do shows in the space that drives have left. */
  async #changeMark(): Promise<string> {
    const drives = allSets(this.options.deployment).flatMap((set) =>
      set.drives.filter((drive): drive is Drive => drive?.state === 'online'),
    );
    const states = drives.map((drive) => drive.endpoint).join();
    // What people do to a drive by hand shows in the folders of its buckets.
    const volumes = await Promise.all(drives.map((drive) => outcomeOf(drive.listVolumes())));
    const folders = volumes
      .map((list) => (list.ok ? Math.max(0, ...list.value.map(({ modifiedMs = 0 }) => modifiedMs)) : ''))
      .join();
    if (this.#isAlone()) return `${this.options.changes()} ${states} ${folders}`;
    const infos = await Promise.all(drives.map((drive) => outcomeOf(drive.info())));
    return `${states} ${folders} ${infos.map((info) => (info.ok ? `${info.value.freeBytes}/${info.value.freeInodes}` : '')).join()}`;
  }

  #isAlone(): boolean {
    return allSets(this.options.deployment).every(({ drives }) => drives.every((drive) => drive?.isLocal !== false));
  }

  async #cycle(signal: AbortSignal): Promise<void> {
    const { clock, deployment, listBuckets, expiryOf } = this.options;
    const before = this.#state ?? NOTHING_SCANNED;
    const deepMs = before.deepMs === 0 ? clock.now() : before.deepMs;
    const hours = Math.max(0, Math.floor((clock.now() - deepMs) / DEEP_STEP_MS));
    const plan = { cycle: before.cycle, firstDeep: before.deepStep, deepCount: Math.min(hours, DEEP_STEPS) };
    this.#isRunning = true;
    this.#startedMs = clock.now();
    const monotonicMs = clock.monotonicMs();
    this.#scanned = 0;
    this.#checked = 0;
    const doubtMs = this.#doubt(before);
    const mark = await this.#changeMark();
    for (const prefix of SYSTEM_PREFIXES)
      for (const set of allSets(deployment)) await this.#walk(set, SYSTEM_VOLUME, prefix, plan, [], signal);
    const counts = new Map<string, BucketUsage>();
    for (const bucket of await listBuckets()) {
      const count = new BucketCount();
      const expiry = doubtMs === undefined ? await expiryOf(bucket, clock.now()) : undefined;
      const visitors = expiry === undefined ? [count] : [count, expiry];
      try {
        for (const set of allSets(deployment)) {
          const fail: BucketScan['fail'] = (item) =>
            this.options.log.warn('the scanner skipped an object', { ...item });
          const scan = { bucket, set, nowMs: clock.now(), isClockSuspect: doubtMs !== undefined, signal, fail };
          const hooked = await this.options.hooksOf(scan);
          try {
            await this.#walk(set, bucket, '', plan, [...visitors, ...hooked], signal);
          } finally {
            for (const visitor of hooked) await visitor.end?.();
          }
        }
      } finally {
        await expiry?.end();
      }
      counts.set(bucket, count.usage);
    }
    this.#bucket = '';
    this.#tookMs = clock.monotonicMs() - monotonicMs;
    this.#state = {
      cycle: before.cycle + 1,
      finishedMs: clock.now(),
      deepMs: deepMs + hours * DEEP_STEP_MS,
      deepStep: (before.deepStep + plan.deepCount) % DEEP_STEPS,
      doubtMs,
    };
    await this.#save(counts);
    // What the scanner wrote itself is no change; beside other servers it shows in the drives' space.
    this.#seenChanges = this.#isAlone() ? mark : await this.#changeMark();
  }

  /** Until when nothing expires, as the clock went far ahead; undefined where it can be relied on. */
  #doubt({ finishedMs, doubtMs = 0 }: ScanState): number | undefined {
    const { clock, log } = this.options;
    const nowMs = clock.now();
    // MinIO tells of its last walk by the count that it left.
    const lastMs = finishedMs || (this.#usage.lastUpdateMs ?? 0);
    if (lastMs > 0 && nowMs - lastMs > AHEAD_MAX_MS) {
      const until = new Date(nowMs + DOUBT_MS).toISOString();
      log.warn(
        `the clock is ${Math.round((nowMs - lastMs) / DOUBT_MS)} days ahead of the last scan cycle: lifecycle ` +
          `expiration is paused until ${until}. Correct the clock if it is wrong`,
      );
      return nowMs + DOUBT_MS;
    }
    return doubtMs > nowMs && doubtMs - nowMs <= DOUBT_MS ? doubtMs : undefined;
  }

  async #walk(
    set: ErasureSet,
    volume: string,
    prefix: string,
    plan: CyclePlan,
    visitors: readonly Visitor[],
    signal: AbortSignal,
  ): Promise<void> {
    this.#bucket = volume;
    const check = new DriveCheck(this.options, set, plan);
    const look = async (key: SetKey): Promise<readonly HealItem[] | undefined> => {
      const scan = check.turnOf(key);
      if (scan === undefined) return undefined;
      this.#checked++;
      return check.look(volume, key, scan, signal);
    };
    const progress: Visitor = { visit: () => void this.#scanned++ };
    await walkKeys({ set, volume, prefix, look, visitors: [progress, check, ...visitors], signal }, this.options);
  }

  async #load(): Promise<ScanState> {
    const { objects } = this.options;
    const usage = await outcomeOf(objects.read(USAGE_PATH).then(decodeUsageJson));
    if (usage.ok) this.#usage = usage.value;
    else if (!isStorageError(usage.error, 'object-not-found', 'metadata-corrupt')) throw usage.error;
    const state = await outcomeOf(objects.read(STATE_PATH));
    if (!state.ok) {
      if (isStorageError(state.error, 'object-not-found')) return NOTHING_SCANNED;
      throw state.error;
    }
    return JSON.parse(Buffer.from(state.value).toString()) as ScanState;
  }

  async #save(buckets: ReadonlyMap<string, BucketUsage>): Promise<void> {
    const { objects, clock } = this.options;
    const isNew = JSON.stringify([...buckets].map(flat)) !== JSON.stringify([...this.#usage.buckets].map(flat));
    this.#usage = { lastUpdateMs: clock.now(), buckets };
    // A count that did not change is not written again: idle drives stay idle.
    if (isNew) await objects.write(USAGE_PATH, encodeUsageJson({ lastUpdateMs: clock.now(), buckets }));
    await objects.write(STATE_PATH, Buffer.from(JSON.stringify(this.#state)));
  }
}

function flat([name, { size, objects, versions, deleteMarkers }]: readonly [string, BucketUsage]): unknown {
  return [name, size, objects, versions, deleteMarkers];
}
