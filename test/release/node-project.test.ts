// @module-tag soak
/** A Node.js project that installs the npm package and tests against it, as the manual describes. */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { execute, NODE, ROOT, version } from '../support/release/artifacts.js';
import { codeBlocks } from './manual.js';
import { sampled } from '../support/soak.js';

const PAGE = 'guides/test-server.md';
const [install = '', example = ''] = codeBlocks(PAGE, 'Test server', 2);

const folder = temporaryFolder('project');
const at = (path: string): string => join(String(folder), path);
afterAll(() => folder[Symbol.dispose]());

const sh = async (script: string, env: NodeJS.ProcessEnv = {}): Promise<string> =>
  (
    await execute('sh', ['-ec', script], at(''), {
      npm_config_prefer_offline: 'true',
      npm_config_audit: 'false',
      ...env,
    })
  ).stdout;

beforeAll(async () => {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as Record<
    string,
    Record<string, string>
  >;
  const own = ['@aws-sdk/client-s3', 'vitest'].map((name) => [name, manifest['devDependencies']?.[name]] as const);
  const devDependencies = { ...Object.fromEntries(own), jsdom: '26.1.0' };
  writeFileSync(at('package.json'), JSON.stringify({ name: 'shop', type: 'module', devDependencies }));
  // npm keeps the locked versions of the packages that the project needs, and drops the others.
  copyFileSync(join(ROOT, 'package-lock.json'), at('package-lock.json'));
  mkdirSync(at('mts'));
  copyFileSync(join(inject('release'), `mts-${version}.tgz`), at(`mts/mts-${version}.tgz`));
  // Skip `npm pack`, because the release already has the tarball. Like pnpm 10, run no install scripts.
  await sh(install.replace(/^.*npm pack.*\n/m, ''), { npm_config_ignore_scripts: 'true' });
});

it.each(sampled<[string, string]>([['this Node.js', process.execPath]], [['Node.js 24', NODE]]))(
  "the manual's example test passes in a VM context, with fake timers and in jsdom, on %s",
  async (_, node) => {
    writeFileSync(at('s3.test.ts'), example);
    writeFileSync(at('fake-timers.js'), "import { vi } from 'vitest';\nvi.useFakeTimers();\n");
    const projects = [
      { name: 'own context', pool: 'vmThreads' },
      { name: 'fake timers', setupFiles: ['./fake-timers.js'] },
      { name: 'jsdom', environment: 'jsdom', pool: 'threads' },
    ].map((test) => ({ test: { ...test, include: ['s3.test.ts'], testTimeout: 100_000 } }));
    writeFileSync(at('vitest.config.js'), `export default ${JSON.stringify({ test: { projects } })};`);
    const { stdout, stderr } = await execute(node, ['node_modules/vitest/vitest.mjs', 'run'], at(''), {
      NO_COLOR: '1',
    });
    expect(stdout).toMatch(/Tests +3 passed \(3\)/);
    // The AWS SDK announces the end of its support for old versions of Node.js.
    expect(stderr.match(/^\(node:\d+\) (?!.*NodeVersionSupportWarning).*/gm)).toBeNull();
  },
);

it('the npm package provides a minio executable, which also runs by its path if install scripts were skipped', async () => {
  const [linked = '', unlinked = ''] = codeBlocks(PAGE, 'The minio executable', 2);
  expect(existsSync(at('node_modules/.bin/minio'))).toBe(false);
  await using server = await ServerProcess.start([at('drive')], {}, { program: at(unlinked.split(' ')[0]!) });
  expect(readFileSync(`/proc/${server.pid}/comm`, 'utf8')).toBe('minio\n');
  expect(readFileSync(`/proc/${server.pid}/maps`, 'utf8')).toMatch(/highwayhasher-.*\.node/);

  await sh('npm rebuild mts');
  // Without the link, npx would download an unrelated package.
  expect(existsSync(at('node_modules/.bin/minio'))).toBe(true);
  expect(await sh(linked.replace(/ server .*/, ' --version'))).toMatch(/^minio version RELEASE/);
});
