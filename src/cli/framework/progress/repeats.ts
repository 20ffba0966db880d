/** Counts equal errors and warnings, so that one cause does not print a line for each of 30,000 files. */
import { Failure, failureSentence } from '../command/failure.js';

const PRINTED_MAX = 10;
const KINDS_MAX = 1000;

export class Repeats {
  readonly #counts = new Map<string, number>();

  /** True if the message is to be printed. Messages are equal if they differ only in the names that they quote. */
  admits(level: 'ERROR' | 'WARN', cause: unknown): boolean {
    const reason = failureSentence(new Failure('', cause)).replace(/([`'"]).*?\1(?!\w)/gs, '$1...$1');
    const kind = `mts: <${level}> COUNT more like this, which --json lists: ${reason}`;
    const count = (this.#counts.get(kind) ?? 0) + 1;
    if (count > 1 || this.#counts.size < KINDS_MAX) this.#counts.set(kind, count);
    return count <= PRINTED_MAX;
  }

  /**
   * Returns one line for each message that was repeated too often, with the number of repeats that were not printed.
   * Resets the counts.
   */
  take(): string[] {
    const lines = [...this.#counts]
      .filter(([, count]) => count > PRINTED_MAX)
      .map(([kind, count]) => kind.replace('COUNT', String(count - PRINTED_MAX)));
    this.#counts.clear();
    return lines;
  }
}
