/** A terminal that a program runs in, its keys and its screen: tmux. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { WAIT_MS } from '../wait.js';

let count = 0;

export interface TerminalOptions {
  readonly columns: number;
  readonly rows: number;
  /**
   * The program's whole environment, apart from PATH, HOME and a UTF-8 locale. Variables such as CI are not inherited.
   */
  readonly env?: Readonly<Record<string, string>>;
}

export class Terminal implements Disposable {
  readonly #socket = `mts-test-${process.pid}-${++count}`;

  /** Runs a program; when it ends, the screen says `ended STATUS` and the terminal's modes. */
  constructor(words: readonly string[], { columns, rows, env = {} }: TerminalOptions) {
    const environment = {
      PATH: process.env['PATH'] ?? '',
      HOME: tmpdir(),
      TERM: 'xterm-256color',
      LC_ALL: 'C.UTF-8',
      ...env,
    };
    const script = `echo screen before; ${words.map((word) => `'${word}'`).join(' ')}; echo ended $?; stty -a | grep -Eo -- '-?(icanon|echo) '; exec sleep 600`;
    execFileSync(
      'tmux',
      [
        '-u',
        '-L',
        this.#socket,
        '-f',
        '/dev/null',
        'new-session',
        '-d',
        '-x',
        String(columns),
        '-y',
        String(rows),
        script,
      ],
      { env: environment },
    );
  }

  /** The screen as text, line by line. */
  get screen(): string {
    return this.#tmux('capture-pane', '-p');
  }

  /** The screen with its colours. */
  get painted(): string {
    return this.#tmux('capture-pane', '-p', '-e');
  }

  get isCursorShown(): boolean {
    return this.#tmux('display-message', '-p', '#{cursor_flag}').trim() === '1';
  }

  /** Keys by tmux's names (`Tab`, `Enter`, `Escape`, `Down`), or text that is typed. */
  keys(...names: readonly string[]): void {
    this.#tmux('send-keys', ...names);
  }

  resize(columns: number, rows: number): void {
    this.#tmux('resize-window', '-x', String(columns), '-y', String(rows));
  }

  /** Sends a signal to the program, which is the only child of the shell. */
  signal(signal: NodeJS.Signals): void {
    const shell = this.#tmux('display-message', '-p', '#{pane_pid}').trim();
    process.kill(Number(readFileSync(`/proc/${shell}/task/${shell}/children`, 'utf8').trim().split(' ')[0]), signal);
  }

  /**
   * Waits until one screen matches all patterns, and returns it. That screen may be half drawn, so pass every pattern
   * that the test needs.
   */
  async shows(wanted: RegExp | readonly RegExp[], limitMs = WAIT_MS): Promise<string> {
    const patterns = [wanted].flat();
    const deadline = Date.now() + limitMs;
    for (;;) {
      const { screen } = this;
      const missing = patterns.filter((pattern) => !pattern.test(screen));
      if (missing.length === 0) return screen;
      if (Date.now() > deadline)
        throw new Error(`within ${limitMs} ms the screen did not show ${missing.join(' and ')}:\n${screen}`);
      await sleep(100);
    }
  }

  [Symbol.dispose](): void {
    execFileSync('tmux', ['-L', this.#socket, 'kill-server'], { stdio: 'ignore' });
  }

  #tmux(...words: readonly string[]): string {
    return execFileSync('tmux', ['-u', '-L', this.#socket, ...words], { encoding: 'utf8' });
  }
}
