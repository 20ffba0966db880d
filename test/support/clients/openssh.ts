/** OpenSSH's programs, without the user's configuration, agent or terminal. */
import { execFile, execFileSync, type ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Outcome {
  readonly isOk: boolean;
  /** Standard output and standard error. */
  readonly output: string;
}

export function runClient(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
  input = '',
): Promise<Outcome> & { readonly child: ChildProcess } {
  let child!: ChildProcess;
  const ended = new Promise<Outcome>((resolve) => {
    child = execFile(
      program,
      args,
      { env: { PATH: process.env['PATH'], LANG: 'C.UTF-8', ...env } },
      (error, stdout, stderr) => resolve({ isOk: error === null, output: stdout + stderr }),
    );
    child.stdin?.on('error', () => undefined).end(input);
  });
  return Object.assign(ended, { child });
}

/** Returns the path of the private key. */
export function generateKey(folder: string, name: string, ...options: string[]): string {
  const path = join(folder, name);
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path, ...options]);
  return path;
}

export class OpenSsh {
  readonly #options: string[];
  readonly #env: NodeJS.ProcessEnv;

  constructor(
    folder: string,
    port: number,
    user: { readonly accessKey: string; readonly secretKey?: string; readonly keyFile?: string },
  ) {
    const askPass = join(folder, 'askpass');
    writeFileSync(askPass, '#!/bin/sh\nprintf %s "$PASSWORD"\n', { mode: 0o755 });
    this.#env = { SSH_ASKPASS: askPass, SSH_ASKPASS_REQUIRE: 'force', PASSWORD: user.secretKey };
    const settings = {
      Port: port,
      User: `"${user.accessKey}"`,
      BatchMode: 'no',
      LogLevel: 'error',
      StrictHostKeyChecking: 'no',
      UserKnownHostsFile: '/dev/null',
      NumberOfPasswordPrompts: 1,
      IdentityFile: user.keyFile ?? 'none',
      PreferredAuthentications: user.keyFile === undefined ? 'password' : 'publickey',
    };
    this.#options = ['-F', 'none', ...Object.entries(settings).map(([name, value]) => `-o${name}=${value}`)];
  }

  sftp(commands: readonly string[], ...flags: string[]): ReturnType<typeof runClient> {
    return runClient('sftp', [...this.#options, ...flags, '-b', '-', '127.0.0.1'], this.#env, commands.join('\n'));
  }

  /** Remote paths start with a colon. */
  scp(...words: string[]): Promise<Outcome> {
    return runClient('scp', [...this.#options, ...words.map((word) => word.replace(/^:/, '127.0.0.1:'))], this.#env);
  }
}
