// @module-tag system
/** Runs the code blocks of the page on SDKs and tools, with only their ports replaced. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { MTS, ServerProcess } from '../support/servers/server-process.js';

const root = join(import.meta.dirname, '../..');
const clients = join(root, 'test/e2e/clients');
const folder = temporaryFolder('snippets');
const home = folder.toString();
const read = (page: string): string => readFileSync(join(root, 'docs', page), 'utf8');
let server: ServerProcess;

function blocksOf(markdown: string, language = 'sh'): string[] {
  return [...markdown.matchAll(/^( *)```(\w+)\n([^]*?)^ *```/gm)]
    .filter(([, , name]) => name === language)
    .map(([, indent, , code = '']) => code.replace(new RegExp(`^${indent}`, 'gm'), ''))
    .map((code) => code.replaceAll(/\b9000\b/g, String(server.port)));
}

/** Returns the output of a script. */
async function shell(...blocks: readonly string[]): Promise<string> {
  const script = blocks.join('\n');
  const env = { HOME: home, PATH: `${home}/bin:${root}/node_modules/.cache/test-python/bin:${process.env['PATH']}` };
  const child = spawn('bash', ['-ec', `exec 2>&1\n${script}`], { cwd: home, env, detached: true, stdio: ['ignore', 'pipe', 'ignore'] }); // prettier-ignore
  // The process group includes the servers that a failed script leaves.
  onTestFinished(() => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // All of its processes have ended.
    }
  });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const [status] = (await once(child, 'close')) as [number | null];
  expect(status, output).toBe(0);
  return output;
}

beforeAll(async () => {
  mkdirSync(join(home, 'bin'));
  symlinkSync(MTS, join(home, 'bin/mts'));
  symlinkSync(join(root, 'node_modules'), join(home, 'node_modules'));
  writeFileSync(join(home, 'hello.txt'), 'hello');
  const credentials = { MINIO_ROOT_USER: 'minioadmin', MINIO_ROOT_PASSWORD: 'minioadmin' };
  server = await ServerProcess.start([join(home, 'data')], { ...credentials, MTS_REQUEST_WORKERS: '1' });
  const env = { PATH: process.env['PATH'], HOME: home };
  const mts = (...words: string[]): Promise<unknown> => promisify(execFile)(MTS, words, { env });
  await mts('alias', 'set', 'local', server.url, 'minioadmin', 'minioadmin');
  await mts('mb', 'local/files');
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

/** The command that runs a program of each language. Go and Maven use the caches of the real home directory. */
const RUN: Readonly<Record<string, (file: string) => Promise<string>>> = {
  sh: (file) => Promise.resolve(`bash -e ${file}`),
  python: (file) => Promise.resolve(`python ${file}`),
  js: (file) => Promise.resolve(`node --input-type=module < ${file}`),
  go: async (file) => {
    await promisify(execFile)('go', ['build', '-o', `${file}.out`, file], { cwd: join(clients, 'go') });
    return `${file}.out`;
  },
  java: async (file) => {
    await promisify(execFile)('mvn', ['--quiet', '--batch-mode', '--file', join(clients, 'java'), 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath', `-Dmdep.outputFile=${file}.classpath`]); // prettier-ignore
    return `java -XX:TieredStopAtLevel=1 -cp "$(cat ${file}.classpath)" ${file}`;
  },
};

const [introduction = '', ...sections] = read('guides/clients.md').split(/^## /m);

for (const section of sections) {
  const language = /```(\w+)/.exec(section)?.[1] ?? '';
  // Compiling is slow, so these examples run only in the soak suite.
  const tags = ['go', 'java'].includes(language) ? ['soak'] : [];
  it(`the example for ${section.split('\n', 1)[0]} stores a file`, { tags, timeout: 600_000 }, async () => {
    const code = blocksOf(section, language).join('\n');
    const file = join(home, `Main.${language}`);
    writeFileSync(file, code);
    const command = await RUN[language]?.(file);
    if (command === undefined) throw new Error(`No command runs the language "${language}"`);
    // An example either names its object, or prints what it has read back.
    const key = /\b(?!hello)[a-z][\w-]*\.txt/.exec(code)?.[0];
    const check = key === undefined ? '' : `mts cat local/files/${key}`;
    expect(await shell(...blocksOf(introduction), command, check)).toMatch(/hello$/);
  });
}
