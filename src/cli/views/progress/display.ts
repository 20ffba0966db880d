/**
 * Keeps the progress display below everything else that the process writes to the terminal. The cursor rests at the
 * start of the display, so erasing it does not depend on how a resized terminal has wrapped its lines.
 */
import { monotonicMs } from '../../../shared/base/index.js';
import type { Palette } from '../output/terminal.js';
import { progressFrame } from './frame.js';
import { StatusMeter, type Run } from './status.js';

const REDRAW_MS = 200;
const CSI = '\u001b[';
/**
 * Erases the display. It erases downwards from the second column, because some terminals copy the screen to the
 * scrollback if it is erased from its top left corner.
 */
const ERASE = `\r${CSI}2K${CSI}C${CSI}J\r`;

export class ProgressDisplay {
  readonly #meter: StatusMeter;
  readonly #write: (text: string) => void = process.stdout.write.bind(process.stdout);
  readonly #restorers = [process.stdout, process.stderr]
    .filter(({ isTTY }) => isTTY)
    .map((each) => this.#yieldTo(each));
  readonly #timer = setInterval(() => this.#update(), REDRAW_MS).unref();
  #redraw: NodeJS.Immediate | undefined;
  #frame = '';
  #isShown = false;

  constructor(
    run: Run,
    private readonly paint: Palette,
  ) {
    this.#meter = new StatusMeter(run);
    process.stdout.on('resize', this.#update);
    process.once('exit', this.close);
    this.#update();
  }

  readonly close = (): void => {
    clearInterval(this.#timer);
    clearImmediate(this.#redraw);
    process.stdout.off('resize', this.#update);
    process.off('exit', this.close);
    for (const restore of this.#restorers.splice(0)) restore();
    this.#erase();
  };

  readonly #update = (): void => {
    const { columns, rows } = process.stdout;
    const lines = progressFrame(this.#meter.measure(monotonicMs()), columns || 80, rows || 24, this.paint);
    const text = lines.map((line) => `\r${CSI}2K${line}`).join('\n');
    // Turn line wrapping off while the display is drawn. A line that wraps, because the terminal has just become
    // narrower or measures a character differently, would leave the cursor in the wrong row.
    this.#frame = `${CSI}?7l${text}${CSI}J${CSI}?7h\r${lines.length > 1 ? `${CSI}${lines.length - 1}A` : ''}`;
    this.#draw();
  };

  #draw(): void {
    clearImmediate(this.#redraw);
    this.#write(this.#frame);
    this.#isShown = true;
  }

  #erase(): void {
    if (this.#isShown) this.#write(ERASE);
    this.#isShown = false;
  }

  /** Erases the display before each write to `stream`, until the returned function is called. */
  #yieldTo(stream: NodeJS.WriteStream): () => void {
    const write = stream.write.bind(stream);
    stream.write = ((...values: Parameters<typeof write>): boolean => {
      if (this.#isShown) this.#redraw = setImmediate(() => this.#draw());
      this.#erase();
      return write(...values);
    }) as typeof write;
    return () => (stream.write = write);
  }
}
