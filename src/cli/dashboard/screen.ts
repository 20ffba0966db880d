/**
 * Draws frames on the terminal's alternate screen, writing only the lines that changed since the last frame. The
 * terminal is restored on every exit path that lets code run.
 *
 * Ink 6.8 cannot do this: if a frame fills the terminal, it clears the screen and the scrollback for each frame, also
 * with `incrementalRendering`.
 */

export interface TerminalStream {
  readonly columns: number;
  readonly rows: number;
  write(text: string): unknown;
}

// ENTER switches to the alternate screen, hides the cursor and turns line wrapping off. LEAVE undoes that.
const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l\u001b[2J';
const LEAVE = '\u001b[0m\u001b[?7h\u001b[?25h\u001b[?1049l';

export class Screen {
  readonly #stream: TerminalStream;
  #lines: string[] = [];
  #isOpen = false;

  constructor(stream: TerminalStream) {
    this.#stream = stream;
  }

  readonly #leave = (): void => this.close();

  open(): void {
    this.#isOpen = true;
    this.#stream.write(ENTER);
    process.on('exit', this.#leave);
  }

  /** Draws a frame from the top of the screen. A frame is lines of text, which may contain ANSI colour codes. */
  draw(frame: string): void {
    if (!this.#isOpen) return;
    const lines = frame.split('\n').slice(0, this.#stream.rows);
    const changes = lines
      .map((text, row) => (text === this.#lines[row] ? '' : `\u001b[${row + 1};1H\u001b[K${text}`))
      .join('');
    const rest = lines.length < this.#lines.length ? `\u001b[${lines.length + 1};1H\u001b[J` : '';
    this.#lines = lines;
    if (changes !== '' || rest !== '') this.#stream.write(changes + rest);
  }

  /** Call after a resize, which leaves the terminal's content undefined. */
  forget(): void {
    this.#lines = [];
    if (this.#isOpen) this.#stream.write('\u001b[2J');
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    process.off('exit', this.#leave);
    this.#stream.write(LEAVE);
  }
}
