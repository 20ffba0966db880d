/** Buffered standard output, so that a listing of a million lines is not a million system calls. */
import { standardOutput } from '../../../shared/platform/index.js';
import { terminalText } from '../../views/index.js';

/** Characters buffered before a write. */
const PIECE_CHARACTERS = 32 * 1024;

export class Output {
  /** True if lines may contain mts's own color codes, which must then survive the escaping for a terminal. */
  hasColors = false;
  lineCount = 0;
  #held: string[] = [];
  #heldCharacters = 0;
  #mustWait = false;

  line(text: string): void {
    this.lineCount += 1;
    this.#held.push(process.stdout.isTTY === true ? terminalText(text, this.hasColors) : text, '\n');
    this.#heldCharacters += text.length + 1;
    if (this.#heldCharacters >= PIECE_CHARACTERS || process.stdout.isTTY === true) this.flush();
  }

  flush(): void {
    if (this.#held.length === 0) return;
    const text = this.#held.join('');
    this.#held = [];
    this.#heldCharacters = 0;
    this.#mustWait = !standardOutput().write(text);
  }

  /** Resolves when the reader of standard output has caught up. Await it in loops that print many lines. */
  async ready(): Promise<void> {
    if (!this.#mustWait) return;
    this.#mustWait = false;
    if (standardOutput().writableNeedDrain)
      await new Promise<void>((resolve) => standardOutput().once('drain', resolve));
  }
}
