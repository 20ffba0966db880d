/** Background heals of objects that operations reported as damaged, and the counters of all background heals. */
import { setMaxListeners } from 'node:events';
import { pause, StorageError, type Schedule } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { WAITING_MAX, type DamageNotices, type DamagedObject } from './damage-notices.js';
import type { HealQueue } from '../repair/heal-queue.js';
import type { BackgroundHealStatus } from './types.js';
import type { HealFailure, HealItem } from '../repair/types.js';

/** The delay before a heal, because a write that is just finishing looks like damage. */
const DELAY_MS = 1000;
const FAILURES_MAX = 100;

export interface BackgroundOptions {
  readonly notices: DamageNotices;
  readonly queue: HealQueue;
  readonly schedule: Schedule;
  readonly heal: (object: DamagedObject) => Promise<HealItem[]>;
  /** Called with unexpected errors. */
  readonly onFailure: (error: unknown) => void;
}

export class BackgroundHeals {
  readonly #inFlight = new Set<Promise<void>>();
  readonly #stopped = new AbortController();
  readonly #failures: HealFailure[] = [];
  #itemsHealed = 0;
  #bytesHealed = 0;
  #itemsFailed = 0;

  constructor(private readonly options: BackgroundOptions) {
    // Each queued object adds a listener, which would trigger Node's leak warning.
    setMaxListeners(WAITING_MAX, this.#stopped.signal);
    options.notices.listen((object) => {
      const heal = this.#heal(object).finally(() => this.#inFlight.delete(heal));
      this.#inFlight.add(heal);
      return heal;
    });
  }

  status(): BackgroundHealStatus {
    return {
      itemsHealed: this.#itemsHealed,
      bytesHealed: this.#bytesHealed,
      itemsFailed: this.#itemsFailed,
      queued: this.options.notices.count,
      failures: [...this.#failures],
    };
  }

  /** Adds a heal's results to the counters. */
  count(items: readonly HealItem[]): void {
    for (const { outcome, size, bucket, object, versionId, reason } of items) {
      if (outcome === 'healed') {
        this.#itemsHealed++;
        this.#bytesHealed += size;
      } else if (outcome === 'failed') {
        this.#itemsFailed++;
        this.#failures.push({ bucket, object, versionId, reason });
        if (this.#failures.length > FAILURES_MAX) this.#failures.shift();
      }
    }
  }

  /** Resolves when no heal is queued or running. */
  async idle(): Promise<void> {
    while (this.#inFlight.size > 0) await Promise.all(this.#inFlight);
  }

  async close(): Promise<void> {
    this.#stopped.abort();
    await this.idle();
  }

  async #heal(object: DamagedObject): Promise<void> {
    const { notices, queue, schedule, heal, onFailure } = this.options;
    try {
      if (object.isUrgent !== true) {
        await pause(DELAY_MS, this.#stopped.signal, schedule);
        if (this.#stopped.signal.aborted) throw new StorageError('aborted', 'The operation was stopped');
      }
      await queue.run(object.set, object.volume === SYSTEM_VOLUME ? 'system' : 'read', async () => {
        notices.dequeue(object);
        this.count(await heal(object));
      });
    } catch (error) {
      // Ignore a StorageError: healing was stopped, or other requests hold the object's lock. The next read of the
      // object reports the damage again.
      if (!(error instanceof StorageError)) onFailure(error);
    } finally {
      notices.dequeue(object);
    }
  }
}
