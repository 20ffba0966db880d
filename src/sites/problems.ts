/** What this node waits for or has refused, for `status` and `doctor`. */
import type { Clock } from '../base/index.js';

/** Healing repeats a change that is still missing well within this time. */
const REFUSAL_MS = 10 * 60_000;
const REFUSALS_MAX = 100;

export interface CatchUpWait {
  readonly sinceMs: number;
  readonly reason: string;
  /** With site names as aliases. */
  readonly command: string;
}

export class Problems {
  /** By deployment ID: why the last round of the exchange failed. */
  readonly exchanges = new Map<string, string>();
  /** By `DEPLOYMENT/BUCKET`. */
  readonly catchUps = new Map<string, CatchUpWait>();
  readonly #refusals = new Map<string, { readonly reason: string; readonly atMs: number }>();

  constructor(private readonly clock: Clock) {}

  /** @param reason undefined once a change of the subject was accepted */
  noteRefusal(subject: string, reason: string | undefined): void {
    this.#refusals.delete(subject);
    if (reason !== undefined) this.#refusals.set(subject, { reason, atMs: this.clock.monotonicMs() });
    for (const oldest of [...this.#refusals.keys()].slice(0, -REFUSALS_MAX)) this.#refusals.delete(oldest);
  }

  refusals(): string[] {
    return [...this.#refusals]
      .filter(([, { atMs }]) => this.clock.monotonicMs() - atMs < REFUSAL_MS)
      .map(
        ([subject, { reason }]) =>
          `${subject} from another site was refused (${reason}); correct it there and save it again`,
      );
  }
}
