/** What this node waits for or has refused, for `status` and `doctor`. */
import type { Clock } from '../../shared/base/index.js';
import type { Subject } from './outbox.js';

/** Healing repeats a change that is still missing well within this time. */
const REFUSAL_MS = 10 * 60_000;
const REFUSALS_MAX = 100;

export interface CatchUpWait {
  readonly sinceMs: number;
  readonly reason: string;
  /** With site names as aliases. */
  readonly remedy: string;
}

export interface Refusal extends Subject {
  readonly label: string;
  readonly reason: string;
  /** The deployment IDs of the sites that may have sent the change. */
  readonly senders: readonly string[];
  /** Identifies the state that the item had on this site. */
  readonly revision: string;
}

const idOf = ({ kind, name }: Subject): string => `${kind}/${name}`;

export class Problems {
  /** By deployment ID: why the last round of the exchange failed. */
  readonly exchanges = new Map<string, string>();
  /** By `DEPLOYMENT/BUCKET`. */
  readonly catchUps = new Map<string, CatchUpWait>();
  readonly #refusals = new Map<string, { readonly refusal: Refusal; readonly atMs: number }>();

  constructor(private readonly clock: Clock) {}

  noteRefusal(refusal: Refusal): void {
    this.noteAcceptance(refusal);
    this.#refusals.set(idOf(refusal), { refusal, atMs: this.clock.monotonicMs() });
    for (const oldest of [...this.#refusals.keys()].slice(0, -REFUSALS_MAX)) this.#refusals.delete(oldest);
  }

  noteAcceptance(subject: Subject): void {
    this.#refusals.delete(idOf(subject));
  }

  /** A later refusal of the same item stays. */
  endRefusal(refusal: Refusal): void {
    if (this.#refusals.get(idOf(refusal))?.refusal === refusal) this.noteAcceptance(refusal);
  }

  /** @param sender a deployment ID; omitted for all */
  refusals(sender?: string): Refusal[] {
    return [...this.#refusals.values()]
      .filter(({ atMs }) => this.clock.monotonicMs() - atMs < REFUSAL_MS)
      .map(({ refusal }) => refusal)
      .filter(({ senders }) => sender === undefined || senders.includes(sender));
  }
}
