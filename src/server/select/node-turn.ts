/**
 * A node (one server) can run several processes, which share its memory. An S3 Select query that needs more than its
 * process's share must first get the "turn", which only one process holds at a time. The processes that want the turn
 * wait in a queue, and the first in the queue holds it.
 */

/** One process's access to the queue for the turn. */
export interface NodeTurn {
  /**
   * Joins the queue, unless the process is in it. True if the process holds the turn, which it keeps until `release`.
   */
  take(): Promise<boolean>;
  release(): void;
  /** True if more than one process is in the queue, counting the one that holds the turn. */
  isContended(): Promise<boolean>;
}

/** The queue for the turn. It is kept in the node's main process. */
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
