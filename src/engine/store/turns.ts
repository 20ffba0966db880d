/** Lets many transfers share a few buffers. A holder that stalls loses its turn as soon as another transfer waits. */
import { Slots } from '../../shared/base/index.js';

/** The right to use one buffer. */
export interface Turn {
  /**
   * After `ms` without another call, `revoke` is called as soon as another transfer waits, or at once if the turn is over.
   * It must call `end` or `keep`.
   */
  keep(ms: number, revoke: () => void): void;
  /** Idempotent. */
  end(): void;
}

/** A drive call that takes longer ends its turn, so that hung drives do not delay the transfers of other sets. */
export const DRIVE_STALL_MS = 1000;

export class Turns {
  readonly #slots: Slots;
  /** Transfers that hold or wait for a turn. */
  #demand = 0;
  /** The `revoke` of each stalled turn, longest stalled first. */
  readonly #stalled = new Map<Turn, () => void>();

  constructor(private readonly count: number) {
    this.#slots = new Slots(count);
  }

  get hasWaiters(): boolean {
    return this.#demand > this.count;
  }

  /** @param priority as in `Slots` */
  async take(priority?: number): Promise<Turn> {
    const [revokeLongestStalled] = this.#stalled.values();
    this.#demand++;
    if (this.hasWaiters) revokeLongestStalled?.();
    const free = await this.#slots.take(priority);
    let timer: NodeJS.Timeout | undefined;
    let isOver = false;
    const turn: Turn = {
      keep: (ms, revoke) => {
        this.#stalled.delete(turn);
        clearTimeout(timer);
        timer = setTimeout(() => (isOver || this.hasWaiters ? revoke() : this.#stalled.set(turn, revoke)), ms);
      },
      end: () => {
        this.#stalled.delete(turn);
        clearTimeout(timer);
        if (isOver) return;
        isOver = true;
        this.#demand--;
        free();
      },
    };
    return turn;
  }
}
