/**
 * Saves the in-memory logs of this node's history on two of its drives, and switches to another drive when one fails.
 * No request waits for a save.
 */
import type { Drive } from '../../engine/drive/index.js';
import { errorMessage, getOrInsert, withLimit, type Clock, type Log } from '../../shared/base/index.js';
import { DriveCopy, type Logs } from './drive-copy.js';

const COPIES = 2;
/** A save waits this long, so that related changes, such as a new user and their policy, share one write. */
const SAVE_DELAY_MS = 250;
/** The shortest time between two writes. A crash loses the entries of about this long. */
const SAVE_INTERVAL_MS = 2000;
const RETRY_MS = 60_000;
/** When the server starts or stops, each step waits at most this long for the drives. */
const DRIVE_WAIT_MS = 2000;

export interface StorageOptions {
  /** This node's own drives that belong to the deployment and are online. */
  readonly drives: () => readonly Drive[];
  readonly isReadOnly: boolean;
  readonly clock: Clock;
  readonly log: Log;
}

export class Storage {
  readonly #copies = new Map<Drive, DriveCopy>();
  readonly #running = new Map<DriveCopy, Promise<void>>();
  /** When each copy last failed, by the monotonic clock. */
  readonly #failedMs = new Map<DriveCopy, number>();
  #targets: DriveCopy[] = [];
  #timer: NodeJS.Timeout | undefined;
  #dueMs = Infinity;
  #savedMs = -Infinity;
  #isServing = false;
  #hasWarned = false;

  constructor(
    private readonly logs: Logs,
    private readonly options: StorageOptions,
  ) {}

  /** Reads all drives, because any of them may have had a copy. Never rejects. */
  load(): Promise<void> {
    return withLimit(Promise.all(this.#online().map((copy) => this.#run(copy, () => copy.load()))), DRIVE_WAIT_MS);
  }

  /** Saves the entries recorded during startup. Later changes are saved in the background. Never rejects. */
  async open(): Promise<void> {
    await withLimit(this.#save(), DRIVE_WAIT_MS);
    this.#isServing = true;
    if (this.#running.size > 0) this.changed();
  }

  changed(): void {
    this.#plan(Math.max(SAVE_DELAY_MS, this.#savedMs + SAVE_INTERVAL_MS - this.options.clock.monotonicMs()));
  }

  /** Makes a last attempt to save. Never rejects. */
  async close(): Promise<void> {
    this.#isServing = false;
    clearTimeout(this.#timer);
    await withLimit(Promise.all(this.#running.values()), DRIVE_WAIT_MS);
    this.#failedMs.clear();
    await withLimit(this.#save(), DRIVE_WAIT_MS);
    await withLimit(Promise.all([...this.#copies.values()].map((copy) => copy.close())), DRIVE_WAIT_MS);
  }

  #plan(delayMs: number): void {
    const dueMs = this.options.clock.monotonicMs() + delayMs;
    if (!this.#isServing || dueMs >= this.#dueMs) return;
    this.#dueMs = dueMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#save(), delayMs).unref();
  }

  #online(): DriveCopy[] {
    return this.options
      .drives()
      .map((drive) => getOrInsert(this.#copies, drive, () => new DriveCopy(drive, this.logs)));
  }

  async #save(): Promise<void> {
    if (this.options.isReadOnly) return;
    const nowMs = this.options.clock.monotonicMs();
    const isServing = this.#isServing;
    this.#dueMs = Infinity;
    if (isServing) this.#savedMs = nowMs;
    const online = this.#online().filter((copy) => !copy.isHung);
    const usable = online.filter((copy) => nowMs - (this.#failedMs.get(copy) ?? -Infinity) >= RETRY_MS);
    // Keep saving to the same drives while they work, because a newly chosen drive must be sent every file.
    this.#targets = [...new Set([...this.#targets.filter((copy) => usable.includes(copy)), ...usable])].slice(
      0,
      COPIES,
    );
    if (this.#targets.length < Math.min(COPIES, this.#copies.size)) this.#plan(RETRY_MS);
    if (this.#targets.some((copy) => this.#running.has(copy))) this.changed();
    // A drive that was offline at the start may have entries that the others lack.
    const unread = usable.filter((copy) => !copy.isLoaded && !this.#targets.includes(copy));
    for (const copy of unread) void this.#run(copy, () => copy.load());
    await Promise.all(this.#targets.map((copy) => this.#run(copy, () => copy.save({ isServing }))));
  }

  /** Does nothing while the drive is busy with earlier work. Never rejects. */
  async #run(copy: DriveCopy, work: () => Promise<void>): Promise<void> {
    if (this.#running.has(copy)) return;
    const running = work().catch((error: unknown) => this.#failed(copy, error));
    this.#running.set(copy, running);
    await running;
    this.#running.delete(copy);
  }

  #failed(copy: DriveCopy, error: unknown): void {
    this.#failedMs.set(copy, this.options.clock.monotonicMs());
    this.changed();
    // Warn only once, and only if every drive has failed. The failure of a single drive is logged by other code.
    if (this.#hasWarned || !this.#online().every((other) => this.#failedMs.has(other))) return;
    this.#hasWarned = true;
    this.options.log.warn('the history cannot be saved on any drive, so a restart would lose its new entries', {
      drive: copy.drive.endpoint,
      reason: errorMessage(error),
    });
  }
}
