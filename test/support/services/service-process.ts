/** The program of a service on a loopback port, with its data in a temporary folder. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const START_MS_MAX = 300_000;

export interface ServiceCommand {
  readonly program: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** For programs that refuse to run as root. */
  readonly user?: typeof UNPRIVILEGED;
}

/** The user who runs the tests, or `nobody` if that is root. */
export const UNPRIVILEGED = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

export abstract class ServiceProcess implements AsyncDisposable {
  readonly folder: string;
  #child: ChildProcess | undefined;
  #log = '';

  constructor(
    name: string,
    readonly port: number,
  ) {
    this.folder = mkdtempSync(join(tmpdir(), `mts-test-${name}-`));
  }

  protected abstract readonly command: ServiceCommand;

  /** Whether the service is ready. Override this for a service that listens before it is ready. */
  protected isUp(): Promise<boolean> {
    return isOpen(this.port);
  }

  async listen(): Promise<void> {
    for (const until = Date.now() + START_MS_MAX; Date.now() < until; await sleep(50)) {
      // After a kill, some services exit at startup until their leftovers are gone, so start them again.
      if (this.#child === undefined || this.#child.exitCode !== null) this.#spawn();
      if (await this.isUp()) return;
    }
    await this[Symbol.asyncDispose]();
    throw new Error(`${this.command.program} did not start:\n${this.#log.slice(-4000)}`);
  }

  #spawn(): void {
    const { program, args, env, user } = this.command;
    const child = spawn(program, args, { cwd: this.folder, env: { ...process.env, ...env }, stdio: 'pipe', ...user });
    const note = (text: unknown): void => void (this.#log += String(text));
    child.on('error', note);
    child.stdout.on('data', note);
    child.stderr.on('data', note);
    this.#child = child;
  }

  async end(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

const isOpen = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(true)).on('error', () => resolve(false));
    socket.on('connect', () => socket.destroy());
  });
