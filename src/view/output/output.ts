/** Buffered standard output, so that a listing of a million lines is not a million system calls. */
import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { terminalText } from './printable.js';

/** Characters buffered before a write. */
const PIECE_CHARACTERS = 32 * 1024;

/**
 * Makes standard output write every byte or fail. If it is a file, Node.js ignores a short write, as on a full disk, and
 * if it is a block device, it discards everything.
 */
export function completeWrites(stdout: Writable): void {
  if (stdout instanceof Socket || !('fd' in stdout) || stdout.fd !== 1) return;
  stdout._write = (chunk: Uint8Array, _encoding, done) => {
    try {
      writeFileSync(1, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };
}

export class Output {
  /** True if lines may contain the palette's colors. */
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
    this.#mustWait = !process.stdout.write(text);
  }

  /** Resolves when the reader has caught up; for loops that print without end. */
  async ready(): Promise<void> {
    if (!this.#mustWait) return;
    this.#mustWait = false;
    if (process.stdout.writableNeedDrain) await new Promise<void>((resolve) => process.stdout.once('drain', resolve));
  }
}
