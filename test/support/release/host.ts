/** Runs mts on this machine or under Wine. Standard streams are files, because Wine cannot pass on those of Node.js. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { temporaryFolder } from '../folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';

export interface HostOptions {
  readonly platform: NodeJS.Platform;
  /** The command that starts mts, and the platform's Node.js. */
  readonly mts: readonly string[];
  readonly node: string;
  /** The environment of Wine, if it runs the programs. */
  readonly wine?: NodeJS.ProcessEnv;
}

export interface Started {
  readonly child: ChildProcess;
  readonly exited: Promise<unknown>;
  readonly output: () => string;
}

export class Host {
  #folder: ReturnType<typeof temporaryFolder> | undefined;
  readonly #started: Started[] = [];

  constructor(readonly options: HostOptions) {}

  /** A path for the test itself, below the working directory of the programs. */
  at(...path: string[]): string {
    return join(String((this.#folder ??= temporaryFolder('platform'))), ...path);
  }

  /** A path as a user of the platform types it. */
  typed(path: string): string {
    if (this.options.platform !== 'win32') return path;
    return `${this.options.wine && path.startsWith('/') ? 'Z:' : ''}${path.replaceAll('/', '\\')}`;
  }

  start(command: readonly string[]): Started {
    const { wine } = this.options;
    const log = this.at(`output-${this.#started.length}`);
    const fd = openSync(log, 'a+');
    const [program, ...args] = wine ? ['wine', ...command] : command;
    const env = {
      ...process.env,
      ...(wine ?? { HOME: this.at(), USERPROFILE: this.at() }),
      MINIO_ROOT_USER: ACCESS_KEY,
      MINIO_ROOT_PASSWORD: SECRET_KEY,
      MTS_REQUEST_WORKERS: undefined,
    };
    const child = spawn(program!, args, { cwd: this.at(), env, stdio: ['ignore', fd, fd] });
    closeSync(fd);
    const started = { child, exited: once(child, 'exit'), output: () => readFileSync(log, 'utf8') };
    this.#started.push(started);
    return started;
  }

  async run(command: readonly string[], exitCode = 0): Promise<string> {
    const { child, exited, output } = this.start(command);
    await exited;
    expect(child.exitCode, output()).toBe(exitCode);
    return output();
  }

  readonly mts = (...args: string[]): Promise<string> => this.run([...this.options.mts, ...args]);
  readonly failing = (...args: string[]): Promise<string> => this.run([...this.options.mts, ...args], 1);

  /** Runs JavaScript on the platform. Its `mts(args, input)` returns the output of a command, through pipes. */
  script(code: string): Promise<string> {
    const prelude = `const [program, ...first] = ${JSON.stringify(this.options.mts.map((path) => this.typed(path)))};
      const mts = (args, input) => child_process.execFileSync(program, [...first, ...args], { input, maxBuffer: 1e9 });`;
    return this.run([this.options.node, '--eval', `${prelude} ${code}`]);
  }

  async close(): Promise<void> {
    for (const { child } of this.#started) child.kill('SIGKILL');
    await Promise.all(this.#started.map(({ exited }) => exited));
    this.#folder?.[Symbol.dispose]();
  }
}
