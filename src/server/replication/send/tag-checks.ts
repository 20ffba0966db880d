/** Schedules a second look at tags that were changed on a MinIO target, because MinIO may revert such a change. */
import type { ReplacedTags } from '../transfer/send-metadata-minio.js';

/**
 * The delay between the change of tags and the check. When MinIO ends an attempt of its own to replicate a version, it
 * stores the tags that it read before that attempt, which reverts a change made in between. Even an attempt to reach an
 * offline site ends well within this time.
 */
const DELAY_MS = 30_000;
/** The most checks that wait. Further changes are not checked. */
const WAITING_MAX = 10_000;

export class TagChecks {
  /** Ordered by `dueMs`. */
  readonly #waiting: (ReplacedTags & { readonly dueMs: number })[] = [];

  add(replaced: ReplacedTags, nowMs: number): void {
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push({ ...replaced, dueMs: nowMs + DELAY_MS });
  }

  takeDue(nowMs: number): ReplacedTags[] {
    const index = this.#waiting.findIndex(({ dueMs }) => dueMs > nowMs);
    return this.#waiting.splice(0, index < 0 ? Infinity : index);
  }
}
