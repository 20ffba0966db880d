/** Tracks the health checks of a replication target: whether it is online, its latency, and its downtime. */
import type { Clock } from '../../../shared/base/index.js';
import type { TargetStatus } from '../status.js';

export class TargetHealth {
  /** True until a health check fails. */
  isOnline = true;
  checkedMs = -Infinity;
  #lastOnlineMs: number | undefined;
  #offlineSinceMs = 0;
  #downtimeMs = 0;
  #offlineCount = 0;
  readonly #latency = { current: 0, sum: 0, count: 0, max: 0 };

  constructor(private readonly clock: Clock) {}

  /** Records a successful health check. Returns true if the target was offline until now. */
  succeeded(latencyMs: number): boolean {
    const wasOffline = !this.isOnline;
    if (wasOffline) this.#downtimeMs += this.clock.monotonicMs() - this.#offlineSinceMs;
    this.isOnline = true;
    this.#lastOnlineMs = this.clock.now();
    this.#latency.current = latencyMs;
    this.#latency.sum += latencyMs;
    this.#latency.count++;
    this.#latency.max = Math.max(this.#latency.max, latencyMs);
    return wasOffline;
  }

  /** Records a failed health check. Returns true if the target was online until now. */
  failed(): boolean {
    if (!this.isOnline) return false;
    this.isOnline = false;
    this.#offlineSinceMs = this.clock.monotonicMs();
    this.#offlineCount++;
    return true;
  }

  report(): Pick<
    TargetStatus,
    'online' | 'latencyMs' | 'lastOnline' | 'offlineSeconds' | 'downtimeSeconds' | 'offlineCount'
  > {
    const { current, sum, count, max } = this.#latency;
    const ongoingMs = this.isOnline ? 0 : this.clock.monotonicMs() - this.#offlineSinceMs;
    return {
      online: this.isOnline,
      latencyMs: { current, average: sum / Math.max(count, 1), max },
      ...(this.#lastOnlineMs !== undefined && { lastOnline: new Date(this.#lastOnlineMs).toISOString() }),
      offlineSeconds: ongoingMs / 1000,
      downtimeSeconds: (this.#downtimeMs + ongoingMs) / 1000,
      offlineCount: this.#offlineCount,
    };
  }
}
