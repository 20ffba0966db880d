import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../../support/folders.js';

const ROOT = join(import.meta.dirname, '../../..');

/** An installation with neither packages nor the `main` bundle, so that a command that falls back to it fails. */
function install(folder: string): (...args: string[]) => Promise<{ stdout: string }> {
  for (const path of ['bin', 'dist/bundles', 'package.json'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  rmSync(join(folder, 'dist/bundles/main.js'));
  mkdirSync(join(folder, 'files'));
  writeFileSync(join(folder, 'files/a.txt'), 'text');
  return (...args) =>
    promisify(execFile)(process.execPath, ['bin/run.js', ...args], { cwd: folder, env: { HOME: folder } });
}

it("the bundled CLI runs a command from that command's own bundle, also if global flags come first or a long flag has a single dash", async () => {
  using folder = temporaryFolder('bundles');
  const mts = install(String(folder));
  await mts('cp', '-q', 'files/a.txt', 'files/b.txt');
  expect(readFileSync(join(String(folder), 'files/b.txt'), 'utf8')).toBe('text');
  const { stdout } = await mts('--json', 'ls', '-recursive', 'files');
  expect(stdout.match(/"key":"[^"]*"/g)).toEqual(['"key":"a.txt"', '"key":"b.txt"']);
  // Here `ls` is the value of a flag.
  await expect(mts('--config-dir', 'ls', 'alias', 'list')).rejects.toThrow(/bundles\/main\.js/);
});

it('the bundled CLI copies a small file without compiling WebAssembly', async () => {
  using folder = temporaryFolder('bundles');
  const cwd = String(folder);
  writeFileSync(join(cwd, 'hook.cjs'), "WebAssembly.compile = () => { throw new Error('compiled'); };");
  const copy = (sizeBytes: number): Promise<unknown> => {
    writeFileSync(join(cwd, 'a'), Buffer.alloc(sizeBytes));
    const args = ['-r', './hook.cjs', join(ROOT, 'bin/run.js'), 'cp', '-q', 'a', 'b'];
    return promisify(execFile)(process.execPath, args, { cwd, env: { HOME: cwd } });
  };
  await copy(4096);
  expect(readFileSync(join(cwd, 'b'))).toHaveLength(4096);
  await expect(copy(1024 * 1024)).rejects.toThrow(/compiled/);
});

it('the bundled CLI prints the usage of a command that lacks arguments without loading the main bundle', async () => {
  using folder = temporaryFolder('bundles');
  const mts = install(String(folder));
  for (const name of ['cp', 'mirror', 'mb'])
    await expect(mts(name)).rejects.toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(`Usage: mts ${name} `) as string,
    });
});

it('the bundled CLI runs a command whose code cache is missing or from another version of V8', async () => {
  using folder = temporaryFolder('bundles');
  const mts = install(String(folder));
  const bundles = join(String(folder), 'dist/bundles');
  for (const name of readdirSync(bundles)) if (name.endsWith('.v8')) rmSync(join(bundles, name));
  writeFileSync(join(bundles, `listing.js.${process.version}.v8`), Buffer.alloc(4096, 7));
  expect((await mts('cat', 'files/a.txt')).stdout).toBe('text');
  expect((await mts('ls', 'files')).stdout).toMatch(/ a\.txt\n$/);
});

it('the bundled CLI names each code cache after the exact version of Node.js that wrote it', () => {
  const caches = readdirSync(join(import.meta.dirname, '../../../dist/bundles')).filter((name) => name.endsWith('.v8'));
  expect(caches).not.toEqual([]);
  for (const name of caches) expect(name).toMatch(/\.js\.v\d+\.\d+\.\d+.*\.v8$/);
});

it.each(['transfer', 'mirror', 'main'])(
  'the bundled CLI waits for every asynchronous module of the %s bundle',
  (bundle) => {
    const text = readFileSync(join(ROOT, `dist/bundles/${bundle}.js`), 'utf8');
    const names = [...text.matchAll(/(init_\w+)=\s*__esm\(\s*\{\s*async/g)].map(([, name]) => name);
    const unawaited = new Set([...text.matchAll(/(?<!await\s+)\b(init_\w+)\(\s*\)\s*[;}]/g)].map(([, name]) => name));
    expect(names).toContain('init_crc');
    expect(names.filter((name) => unawaited.has(name))).toEqual([]);
  },
);

it('the bundled CLI has every package that is loaded on first use, without node_modules', async () => {
  using folder = temporaryFolder('bundles');
  install(String(folder));
  const names = readdirSync(join(ROOT, 'dist/bundles')).flatMap((file) => /^package-.*(?=\.js$)/.exec(file) ?? []);
  const script = `for (const name of process.argv.slice(1)) {
    const bundle = require('./bin/bundles.js').load(name);
    for (const [specifier, load] of [bundle.import, bundle.require].flatMap(Object.entries))
      if (specifier !== 'oclif/typescript') Promise.resolve(load()).then(() => console.log(specifier));
  }`;
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', script, ...names], { cwd: String(folder) });
  expect(stdout.split('\n')).toEqual(
    expect.arrayContaining(['ssh2', 'pg', '@platformatic/kafka', '@aws-sdk/client-s3']),
  );
});
