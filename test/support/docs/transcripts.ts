/** Runs the commands of a page literally, in a shell with its own network, processes and `/mnt`. It needs root. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { MTS_COMMAND } from '../servers/server-process.js';
import { until } from '../wait.js';

const ROOT = join(import.meta.dirname, '../../..');
const BLOCK = /^( *)```(sh|console)\n([^]*?)^ *```/gm;
const END = /\0(\d+)\0/;
/** The output of these commands depends on timing, so only 80 % of the documented words must appear in it. */
const VARYING = /^mts (?:cluster (?:status|space)|dashboard|doctor|heal|ready)/;

const SET_UP = `exec 2>&1; ip link set lo up; mount -t tmpfs -o size=100G tmpfs /mnt || exit
mkdir /mnt/.bin /mnt/demo; cd /mnt/demo; export HOME=$PWD PATH=/mnt/.bin:$PATH
ln -s '${MTS_COMMAND.at(-1)}' /mnt/.bin/mts
screen_of() {
  local tmux='tmux -u -S /mnt/.tmux'
  $tmux new-session -d -x 100 -y 24 "$*"
  until $tmux capture-pane -p | grep -qi drives; do sleep 1; done
  sleep 3; $tmux capture-pane -p; $tmux kill-server
}
`;

/** Returns the words of a text, without numbers, times and IDs. */
const wordsOf = (text: string): string[] =>
  text.replace(/\b[\da-f-]{32,}\b|[\d.]+ ?[KMG]?i?B(?:\/s)?/g, '').match(/\b[A-Za-z]{2,}\b/g) ?? [];

function isCurrent(command: string, shown: string, output: string): boolean {
  const [documented, actual] = [wordsOf(shown).sort(), wordsOf(output).sort()];
  if (!VARYING.test(command) || shown === '') return documented.join() === actual.join();
  return documented.filter((word) => actual.includes(word)).length >= 0.8 * documented.length;
}

interface Scene {
  /** Also runs the `sh` blocks. Those of a guide are often only examples. */
  readonly runsScripts?: boolean;
  /** What happens before each transcript, in the order of the page. */
  readonly before?: readonly (string | (() => Promise<void>))[];
}

export class Shell implements AsyncDisposable {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #exited: Promise<unknown>;
  #output = '';

  constructor() {
    const env = { PATH: process.env['PATH'], TZ: 'UTC', LANG: 'C.UTF-8' };
    this.#child = spawn('unshare', ['--net', '--pid', '--mount-proc', '--kill-child', 'bash'], { env });
    this.#exited = once(this.#child, 'exit');
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (this.#output += text));
    this.#child.stdin.write(SET_UP);
  }

  /** Returns the output. Every command must succeed, unless its comment says "exits with N". */
  async run(script: string): Promise<string> {
    this.#output = '';
    const commands = script.replace(/^mts dashboard/, 'screen_of $&');
    this.#child.stdin.write(
      `failed=0; trap 'failed=$?' ERR; { :\n${commands}\n} </dev/null; printf '\\0%s\\0' $failed\n`,
    );
    await until(() => END.test(this.#output) || this.#child.exitCode !== null, script, { details: () => this.#output });
    const [output = '', status] = this.#output.split(END);
    expect(status, `${script}\n${output}`).toBe(/#.*exits with (\d)$/.exec(script)?.[1] ?? '0');
    return output.replace(/ +$/gm, '').trimEnd();
  }

  /** Compares the transcripts of a page with the real output. `npm run docs` replaces outdated and empty ones. */
  async follow(page: string, { runsScripts = false, before = [] }: Scene = {}): Promise<void> {
    const text = readFileSync(join(ROOT, page), 'utf8');
    const [blocks, events] = [[] as string[], [...before]];
    for (const [whole, indent = '', language, body = ''] of text.matchAll(BLOCK)) {
      const code = body.replace(new RegExp(`^${indent}`, 'gm'), '');
      if (language === 'console') {
        const event = events.shift() ?? '';
        await (typeof event === 'string' ? this.run(event) : event());
        blocks.push(['```console', ...(await this.#transcript(code)), '```'].join('\n').replace(/^(?=.)/gm, indent));
      } else {
        if (runsScripts) await this.run(code);
        blocks.push(whole);
      }
    }
    await expect(text.replace(BLOCK, () => blocks.shift()!)).toMatchFileSnapshot(join(ROOT, page));
  }

  async #transcript(code: string): Promise<string[]> {
    const parts: string[] = [];
    for (const entry of code.split(/^\$ /m).slice(1)) {
      const [command = '', shown = ''] = entry.trimEnd().split(/\n(.*)/s);
      const output = await this.run(command);
      parts.push(`$ ${command}`, isCurrent(command, shown, output) ? shown : output);
    }
    return parts.filter((part) => part !== '');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }
}
