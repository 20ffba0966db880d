/** One process of the command line. */
import { spawn, type ChildProcess } from 'node:child_process';
import { readdirSync, readlinkSync } from 'node:fs';
import { MTS_COMMAND } from '../servers/server-process.js';
import { WAIT_MS } from '../wait.js';

/** The time after which a command counts as hanging. */
export const DEADLINE_MS = Number(process.env['MTS_TEST_WAIT_MS'] ?? WAIT_MS);

export interface Launch {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** A program that starts the command. */
  readonly wrapper?: readonly string[] | undefined;
  /** A file descriptor, in place of a pipe. */
  readonly stdout?: number | undefined;
}

const running = new Set<Cli>();
process.once('exit', () => running.forEach((cli) => cli.signal('SIGKILL')));

export class Cli {
  readonly child: ChildProcess;
  /** Resolves when the process has ended. */
  readonly ended: Promise<void>;
  /** The exit code, or the signal that ended the process. */
  status: number | string | undefined;
  hasHung = false;
  stderr = '';
  readonly #stdout: Buffer[] = [];

  constructor(readonly launch: Launch) {
    const [program, ...args] = [...(launch.wrapper ?? []), ...MTS_COMMAND, ...launch.args];
    // In a process group of its own, so that a signal also reaches the child of a wrapper.
    this.child = spawn(program!, args, {
      env: launch.env,
      stdio: ['pipe', launch.stdout ?? 'pipe', 'pipe'],
      detached: true,
    });
    running.add(this);
    this.child.stdin!.on('error', () => undefined);
    this.child.stdout?.on('data', (chunk: Buffer) => this.#stdout.push(chunk));
    this.child.stderr!.on('data', (chunk: Buffer) => (this.stderr += String(chunk)));
    const timer = setTimeout(() => {
      this.hasHung = true;
      this.signal('SIGKILL');
    }, DEADLINE_MS);
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        clearTimeout(timer);
        running.delete(this);
        this.status = code ?? signal!;
        resolve();
      });
    });
  }

  get stdout(): Buffer {
    return Buffer.concat(this.#stdout);
  }

  signal(signal: NodeJS.Signals): void {
    if (this.child.exitCode === null && this.child.signalCode === null) process.kill(-this.child.pid!, signal);
  }

  /** Stops the process during `action`, which thus appears to it as one step. */
  async suspended(action: () => Promise<unknown>): Promise<void> {
    this.signal('SIGSTOP');
    await action().finally(() => this.signal('SIGCONT'));
  }

  /** The number of files below `directory` that the process has open. */
  openFiles(directory: string): number {
    const descriptors = `/proc/${this.child.pid}/fd`;
    try {
      return readdirSync(descriptors).filter((fd) => readlinkSync(`${descriptors}/${fd}`).startsWith(directory)).length;
    } catch {
      // The process has exited, or has closed a file meanwhile.
      return 0;
    }
  }

  toString(): string {
    const said = this.stderr.trim().split('\n').slice(-4).join('\n      ');
    return `mts ${this.launch.args.join(' ')}\n      status ${this.status}; ${said.slice(0, 900)}`;
  }
}
