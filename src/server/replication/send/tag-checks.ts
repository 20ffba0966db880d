/** The changes of tags on one target that are read again later, because MinIO may revert them. */
import type { ReplacedTags } from '../transfer/send-metadata-minio.js';

/** MinIO's attempt to reach an offline site ends well within this time. */
const DELAY_MS = 30_000;
/** Further changes are not read again. */
const WAITING_MAX = 10_000;

export class TagChecks {
  /** In the order of their times. */
  readonly #waiting: (ReplacedTags & { readonly dueMs: number })[] = [];

  add(replaced: ReplacedTags, nowMs: number): void {
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push({ ...replaced, dueMs: nowMs + DELAY_MS });
  }

  takeDue(nowMs: number): ReplacedTags[] {
    const index = this.#waiting.findIndex(({ dueMs }) => dueMs > nowMs);
    return this.#waiting.splice(0, index < 0 ? Infinity : index);
  }
}
