import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../e2e/server-process.js';

const ROOT = join(import.meta.dirname, '../..');

/** An installation with only the bundles, so that a command that falls back to the modules fails. */
function install(folder: string): (...args: string[]) => Promise<{ stdout: string }> {
  for (const path of ['bin', 'dist/bundles', 'package.json'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  mkdirSync(join(folder, 'files'));
  writeFileSync(join(folder, 'files/a.txt'), 'text');
  return (...args) =>
    promisify(execFile)(process.execPath, ['bin/run.js', ...args], { cwd: folder, env: { HOME: folder } });
}

it('runs a command from its bundle, also with global flags first and a single dash', async () => {
  using folder = temporaryFolder('bundles');
  const mts = install(String(folder));
  await mts('cp', '-q', 'files/a.txt', 'files/b.txt');
  expect(readFileSync(join(String(folder), 'files/b.txt'), 'utf8')).toBe('text');
  const { stdout } = await mts('--json', 'ls', '-recursive', 'files');
  expect(stdout.match(/"key":"[^"]*"/g)).toEqual(['"key":"a.txt"', '"key":"b.txt"']);
  // Here `ls` is the value of a flag.
  await expect(mts('--config-dir', 'ls', 'alias', 'list')).rejects.toThrow(/view\/main\.js/);
});

it('runs a command whose code cache is missing or from another version of V8', async () => {
  using folder = temporaryFolder('bundles');
  const mts = install(String(folder));
  const bundles = join(String(folder), 'dist/bundles');
  for (const name of readdirSync(bundles)) if (name.endsWith('.v8')) rmSync(join(bundles, name));
  writeFileSync(join(bundles, 'ls.js.v8'), Buffer.alloc(4096, 7));
  expect((await mts('cat', 'files/a.txt')).stdout).toBe('text');
  expect((await mts('ls', 'files')).stdout).toMatch(/ a\.txt\n$/);
});

it('waits for every module that is evaluated asynchronously', () => {
  const text = readFileSync(join(ROOT, 'dist/bundles/cp.js'), 'utf8');
  const names = [...text.matchAll(/(init_\w+) = __esm\(\{\s+async /g)].map(([, name]) => name);
  expect(names).toContain('init_digest');
  expect(names.filter((name) => new RegExp(`^ *${name}\\(\\);`, 'm').test(text))).toEqual([]);
});
