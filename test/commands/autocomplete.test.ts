// @module-tag long
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { runMts } from '../support/clients/mts.js';

let [root, server] = ['', undefined as RunningServer | undefined];
let environment: Record<string, string> = {};

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-autocomplete-'));
  server = await startServer();
  const { accessKey, secretKey, host, port } = server;
  environment = {
    HOME: root,
    XDG_CACHE_HOME: join(root, 'cache'),
    MTS_CONFIG_DIR: join(root, 'config'),
    MC_HOST_home: `http://${accessKey}:${secretKey}@${host}:${port}`,
  };
  for (const words of [
    ['mb', 'home/photos'],
    ['mb', 'home/phones'],
    ['admin', 'user', 'add', 'home', 'ada', 'secret-of-ada'],
    ['admin', 'user', 'add', 'home', 'eve$(id)', 'secret-of-eve'],
  ])
    await runMts(words, environment);
  mkdirSync(join(root, 'work', 'holiday'), { recursive: true });
  writeFileSync(join(root, 'work', 'hotel bill.txt'), 'x');
  for (const key of ['summer 2024/a', 'sum:total'])
    await runMts(['cp', join(root, 'work', 'hotel bill.txt'), `home/photos/${key}`], environment);
  symlinkSync(join(import.meta.dirname, '../../bin/run.js'), join(root, 'mts'));
  await runMts(['autocomplete', '--refresh-cache'], environment);
});
afterAll(async () => {
  await server?.close();
  rmSync(root, { recursive: true });
});

/** Returns the completions that bash offers for `line`, using the script that users install. */
async function offered(line: string): Promise<string[]> {
  const script = `
    source "$XDG_CACHE_HOME/mts/autocomplete/bash_setup"
    COMP_LINE=$1 COMP_POINT=\${#1} COMP_WORDS=(mts) COMP_CWORD=0
    _mts; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const env = { ...environment, PATH: `${root}:${process.env['PATH']}` };
  const { stdout } = await promisify(execFile)('bash', ['-c', script, 'bash', line], { cwd: join(root, 'work'), env });
  return stdout.split('\n').filter((word) => word !== '');
}

it.each([
  ['mts mir', ['mirror']],
  ['mts cp ho', ['home/', 'holiday/', 'hotel bill.txt']],
  ['mts cp home/pho', ['home/phones/', 'home/photos/']],
  ['mts cp home/photos/', ['home/photos/sum:total', 'home/photos/summer 2024/']],
  ['mts cp home/photos/summer\\ 2', ['home/photos/summer 2024/']],
  ["mts cp 'home/photos/summer 2", ['home/photos/summer 2024/']],
  ['mts cp home/photos/sum:t', ['total']],
  ['mts admin info h', ['home']],
  ['mts server ho', ['holiday/', 'hotel bill.txt']],
  ['mts ls home/nosuch/', []],
  ['mts admin user info home a', ['ada']],
])('bash completes commands, aliases, buckets, keys and local paths: %s', async (line, words) => {
  expect(await offered(line)).toEqual(words);
});

it.each([
  ['mts drive offline home ', /^words\n(\/\S+\n)+$/],
  ['mts node cordon home ', /^words\n\S+:\d+\n$/],
  ['mts admin jobs status home scan', /^words\nscan\S*\n$/],
  // The first output line is the kind of completion. The bash script quotes the names only if the kind is `places`.
  ['mts admin user info home e', /^places\neve\$\(id\)\n$/],
])('the completions for "%s" come from the server', async (line, output) => {
  const complete = async () => (await runMts(['autocomplete', 'words', 'zsh', '--', line], environment)).stdout;
  await expect.poll(complete).toMatch(output);
});

it.each(['bash', 'zsh'])('%s loads the script with the suggested profile line', async (shell) => {
  const { code, stdout } = await runMts(['autocomplete', 'script', shell], environment);
  expect(code).toBe(0);
  expect(stdout).toContain(`=${join(root, 'cache/mts/autocomplete', `${shell}_setup`)} && `);
});
