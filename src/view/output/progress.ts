/**
 * The progress line of transfers: caption, bytes, bar, rate and time left. Drawn only on a terminal.
 */
import stringWidth from 'string-width';
import { escapeControls } from '../../base/index.js';
import { formatPreciseSize } from './size.js';
import { transferDuration } from '../objects/transfer.js';

/** What the line shows. */
export interface ProgressState {
  readonly caption: string;
  readonly movedBytes: number;
  readonly sizeBytes: number;
  readonly itemCount: number;
  readonly doneCount: number;
}

/** Redraws per second; more would only cost time. */
const REDRAWS_PER_SECOND = 8;
/** The rate is averaged over about this window, so that it changes smoothly. */
const RATE_WINDOW_MS = 5_000;
const SAMPLE_EVERY_MS = 100;

/** The recent rate, from samples of a growing count. */
export class RateMeter {
  readonly #samples: { readonly atMs: number; readonly bytes: number }[] = [];

  add(atMs: number, bytes: number): void {
    if (atMs - (this.#samples.at(-1)?.atMs ?? -SAMPLE_EVERY_MS) < SAMPLE_EVERY_MS) return;
    this.#samples.push({ atMs, bytes });
    while (this.#samples.length > 2 && atMs - (this.#samples[0]?.atMs ?? atMs) > RATE_WINDOW_MS) this.#samples.shift();
  }

  bytesPerSecond(): number {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    if (!first || !last || last.atMs <= first.atMs) return 0;
    return Math.max(0, ((last.bytes - first.bytes) * 1000) / (last.atMs - first.atMs));
  }
}

/**
 * One line of at most `width` columns: `name: 12 MiB / 19.07 MiB ┃▓▓▓░░┃ 157.64 MiB/s 1s`. On a narrow terminal the bar
 * shrinks first, then the caption.
 */
export function progressLine(state: ProgressState, bytesPerSecond: number, width: number): string {
  const { movedBytes, sizeBytes, itemCount, doneCount } = state;
  const fraction = sizeBytes > 0 ? Math.min(1, Math.max(0, movedBytes / sizeBytes)) : 0;
  const left = bytesPerSecond > 0 ? Math.ceil((sizeBytes - movedBytes) / bytesPerSecond) : undefined;
  const counts = itemCount > 1 ? ` (${doneCount}/${itemCount})` : '';
  const amounts = `${formatPreciseSize(movedBytes)} / ${formatPreciseSize(sizeBytes)}${counts}`;
  const speed = `${formatPreciseSize(Math.round(bytesPerSecond))}/s ${left === undefined ? '-' : transferDuration(left * 1000)}`;
  const fixed = stringWidth(`: ${amounts}  ${speed}`);
  const room = width - 1 - fixed;
  const barRoom = Math.min(40, Math.floor(room / 2));
  const filled = Math.round(fraction * (barRoom - 2));
  const bar = barRoom < 8 ? '' : `┃${'▓'.repeat(filled)}${'░'.repeat(barRoom - 2 - filled)}┃ `;
  return `${shorten(escapeControls(state.caption), room - stringWidth(bar))}: ${amounts} ${bar}${speed}`;
}

/** Keeps the end of a caption, which tells more than its beginning. */
function shorten(text: string, width: number): string {
  if (stringWidth(text) <= width) return text;
  const characters = [...text];
  while (characters.length > 0 && stringWidth(characters.join('')) > Math.max(0, width - 1)) characters.shift();
  return `…${characters.join('')}`;
}

const ERASE_LINE = '\r\u001b[K';

/** A progress line on a terminal's stream. Anything else that the process writes to the terminal appears above it. */
export class ProgressDisplay {
  readonly #rate = new RateMeter();
  readonly #timer = setInterval(() => this.#draw(), 1000 / REDRAWS_PER_SECOND).unref();
  readonly #write: (text: string) => void;
  readonly #restorers: (() => void)[];
  #state: ProgressState = { caption: '', movedBytes: 0, sizeBytes: 0, itemCount: 0, doneCount: 0 };
  /** The text on the screen. */
  #shown = '';

  constructor(private readonly stream: NodeJS.WriteStream) {
    this.#write = stream.write.bind(stream);
    this.#restorers = [process.stdout, process.stderr].filter(({ isTTY }) => isTTY).map((each) => this.#yieldTo(each));
  }

  update(state: ProgressState): void {
    this.#state = state;
    this.#rate.add(performance.now(), state.movedBytes);
  }

  /** Draws the last state and ends the line. */
  close(): void {
    clearInterval(this.#timer);
    for (const restore of this.#restorers.splice(0)) restore();
    this.#draw();
    this.#write('\n');
  }

  #draw(): void {
    const line = progressLine(this.#state, this.#rate.bytesPerSecond(), this.stream.columns || 80);
    if (line !== this.#shown) this.#write(`\r${line}\u001b[K`);
    this.#shown = line;
  }

  /** Erases the line before each write to `other`, until the returned function is called. */
  #yieldTo(other: NodeJS.WriteStream): () => void {
    const write = other.write.bind(other);
    other.write = ((...values: Parameters<typeof write>): boolean => {
      if (this.#shown !== '') this.#write(ERASE_LINE);
      this.#shown = '';
      return write(...values);
    }) as typeof write;
    return () => (other.write = write);
  }
}
