/**
 * The processes of a node share its memory. A query that needs more than its process's share must first get the "turn",
 * which only one process holds at a time. Processes get it in the order in which they asked.
 */

/** One process's place in that order. */
export interface NodeTurn {
  /** Joins the order, unless the process is in it. True if it is first, which it stays until `release`. */
  take(): Promise<boolean>;
  release(): void;
  /** True if more than one process is in the order. */
  isContended(): Promise<boolean>;
}

/** The order itself, in the main process. */
export class TurnOrder {
  readonly #places = new Set<NodeTurn>();

  newPlace(): NodeTurn {
    const place: NodeTurn = {
      take: () => {
        const [first] = this.#places.add(place);
        return Promise.resolve(first === place);
      },
      release: () => void this.#places.delete(place),
      isContended: () => Promise.resolve(this.#places.size > 1),
    };
    return place;
  }
}

const POLL_MS = 100;

/** A query's request for the turn, from its creation until `end`. */
export class TurnClaim {
  #isHeld = false;
  #isEnded = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly turn: NodeTurn,
    private readonly onHeld: () => void,
  ) {
    void this.#poll();
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  end(): void {
    this.#isEnded = true;
    clearTimeout(this.#timer);
    this.turn.release();
  }

  async #poll(): Promise<void> {
    this.#isHeld = await this.turn.take();
    if (this.#isEnded) return;
    if (this.#isHeld) this.onHeld();
    else this.#timer = setTimeout(() => void this.#poll(), POLL_MS);
  }
}
