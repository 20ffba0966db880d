/** Backs off from a tier that fails, so that its outage costs one request per pause instead of one per object. */
import { backoffMs, isOverload, isRejectionStatus, isStorageError, StorageError } from '../../../shared/base/index.js';
import type { StoreContext } from '../context.js';
import type { TierTarget } from '../types.js';

const BACKOFF = { firstMs: 1000, maxMs: 30_000 };
/** How often an object is tried if it keeps failing while the tier serves other requests. */
const ATTEMPTS_MAX = 3;

/** Failures are tracked separately for each operation, because a full tier still serves reads and deletions. */
export type TierOperation = 'transition' | 'restore' | 'deletion';

/** The tier failed recently, so no request was sent. */
export class TierPaused extends StorageError {
  constructor(tier: string) {
    super('tier-away', `The tier ${tier} is currently unavailable`);
  }
}

export class TierHealth {
  readonly #failing = new Map<string, { failures: number; retryMs: number }>();

  constructor(private readonly context: StoreContext) {}

  /**
   * Runs `work`, a request for one object, on the tier. `work` may be called several times. Throws tier-away during an
   * outage, object-on-tier for a tier that cannot be used, and what `work` throws. If the tier is available and only
   * this object fails, throws object-locked for a deletion, and otherwise tier-data-lost.
   */
  async using<T>(
    operation: TierOperation,
    tier: string,
    signal: AbortSignal,
    work: (target: TierTarget) => Promise<T>,
  ): Promise<T> {
    const { clock, log, tiers } = this.context;
    const name = `${operation} ${tier}`;
    if (tiers === undefined) throw new StorageError('object-on-tier', `The tier ${tier} is not configured`);
    const before = this.#failing.get(name);
    if (before !== undefined) {
      if (clock.monotonicMs() < before.retryMs) throw new TierPaused(tier);
      before.failures += 1;
      before.retryMs = clock.monotonicMs() + backoffMs(before.failures, BACKOFF);
    }
    try {
      const target = await tiers.target(tier);
      if (before !== undefined) await target.ping(signal);
      const result = await attempted({ operation, tier, target, signal }, work);
      if (this.#failing.delete(name)) log.info('a tier is available again', { tier, operation });
      return result;
    } catch (error) {
      if (isStorageError(error, 'tier-away') && !this.#failing.has(name)) {
        this.#failing.set(name, { failures: 1, retryMs: clock.monotonicMs() + BACKOFF.firstMs });
        const { message: reason } = error.cause instanceof Error ? error.cause : error;
        log.warn('a request to a tier failed; retrying until it is available', { tier, operation, reason });
      }
      throw error;
    }
  }

  isFailing(operation: TierOperation, tier: string): boolean {
    return this.#failing.has(`${operation} ${tier}`);
  }
}

interface Attempt {
  readonly operation: TierOperation;
  readonly tier: string;
  readonly target: TierTarget;
  readonly signal: AbortSignal;
}

/** A failure is an outage only if a request that does not concern the object fails too. */
async function attempted<T>(
  { operation, tier, target, signal }: Attempt,
  work: (target: TierTarget) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work(target);
    } catch (error) {
      // An overloaded tier can reject one object several times while probes succeed, so do not blame the object.
      if (!isStorageError(error, 'tier-away') || isOverload(error)) throw error;
      const { status = 500, code, message } = (error.cause ?? error) as Error & { status?: number; code?: unknown };
      // Test the tier with a write, because a full tier can still be listed. After a refused read, test only that it
      // responds.
      const isRefusedRead = operation === 'restore' && isRejectionStatus(status, code);
      await (isRefusedRead ? target.ping(signal) : target.probe(signal)).catch((failure: unknown) => {
        throw signal.aborted ? failure : error;
      });
      if (isRefusedRead || attempt === ATTEMPTS_MAX)
        throw new StorageError(
          operation === 'deletion' ? 'object-locked' : 'tier-data-lost',
          `The tier ${tier} is available, but the ${operation} of this object failed: ${message}`,
        );
    }
  }
}
