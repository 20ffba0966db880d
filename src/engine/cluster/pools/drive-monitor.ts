/**
 * Monitors the drives: logs when one goes offline or comes back, and makes its pool recheck offline drives, so that a
 * remounted, reinserted or replaced drive is used without a restart.
 */
import { shortageOf, withLimit, type Log } from '../../../shared/base/index.js';
import type { Drive, DriveClaims } from '../../drive/index.js';
import type { PoolDrives } from './pool-drives.js';

export interface MonitorOptions {
  readonly intervalMs: number;
  /** Calls back once after a delay; returns a cancel function. */
  readonly schedule: (callback: () => void, delayMs: number) => () => void;
  readonly claims?: DriveClaims | undefined;
}

/** A hung drive must not delay the checks of the others. */
const LOOK_MS_MAX = 2000;

export class DriveMonitor {
  /** Endpoints of the drives last seen offline. */
  readonly #down = new Set<string>();
  #cancel: (() => void) | undefined;
  /** `#last` is the latest round of checks. `#next` is a round that is queued and has not begun. */
  #last = Promise.resolve();
  #next: Promise<void> | undefined;
  #isClosed = false;

  constructor(
    private readonly pools: readonly PoolDrives[],
    private readonly log: Log,
    private readonly options: MonitorOptions,
  ) {}

  start(): void {
    for (const pool of this.pools) for (const drive of pool.drives) if (!isUp(drive)) this.#down.add(drive.endpoint);
    this.#plan();
  }

  /**
   * Checks all drives. If a round is running, starts another after it, because the running one may have missed the
   * change that the caller knows of. Never rejects.
   */
  check(): Promise<void> {
    this.#next ??= this.#last = this.#last.then(() => {
      this.#next = undefined;
      return this.#isClosed ? undefined : this.#round();
    });
    return this.#next;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    await this.#last;
  }

  #plan(): void {
    if (this.#isClosed) return;
    this.#cancel = this.options.schedule(() => void this.check().finally(() => this.#plan()), this.options.intervalMs);
  }

  async #round(): Promise<void> {
    for (const pool of this.pools) {
      await Promise.all(pool.drives.map((drive) => withLimit(this.#look(drive), LOOK_MS_MAX)));
      if (this.#isClosed) return;
      try {
        await pool.reconsider();
      } catch (error) {
        this.log.error('drive health check failed', { pool: pool.index + 1, error: String(error) });
      }
      // Check the drives that were or are offline again: `reconsider` may just have replaced or readmitted them.
      const doubtful = pool.drives.filter((drive) => !isUp(drive) || this.#down.has(drive.endpoint));
      await Promise.all(doubtful.map((drive) => withLimit(this.#look(drive), LOOK_MS_MAX)));
    }
  }

  async #look(drive: Drive): Promise<void> {
    // Do not query a remote drive that is up: its own node checks it and reports changes.
    const isKnown = !drive.isLocal && isUp(drive);
    let failure: unknown;
    const info = isKnown ? undefined : await drive.info().catch((error: unknown) => void (failure = error));
    if (shortageOf(failure) !== undefined) return;
    if (info?.isKnocked === true && drive.isLocal) await this.options.claims?.respondToProbe(drive);
    const isUpNow = failure === undefined && isUp(drive);
    if (isUpNow && this.#down.delete(drive.endpoint))
      this.log.info(`drive ${drive.endpoint} is back online`, { drive: drive.endpoint });
    else if (!isUpNow && drive.id !== undefined && !this.#down.has(drive.endpoint)) {
      this.#down.add(drive.endpoint);
      const reason = failure instanceof Error ? failure.message : `its state is ${drive.state}`;
      this.log.warn(`drive ${drive.endpoint} went offline: ${reason}; continuing with the remaining drives`, {
        drive: drive.endpoint,
        state: drive.state,
      });
    }
  }
}

function isUp(drive: Drive): boolean {
  return drive.id !== undefined && drive.state === 'online';
}
