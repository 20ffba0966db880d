/** The files that `npm run release` writes, installed and used as users do. Needs root. */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, inject, it, onTestFinished } from 'vitest';

import { RELEASE_NODE_VERSION } from '../../packaging/project.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess, workersOf } from '../support/servers/server-process.js';
import { corruptRequests } from '../support/release/corruption.js';
import { Host } from '../support/release/host.js';
import { testPlatform } from '../support/contracts/platform.js';
import { execute, NODE, NODE_EXE, ROOT, version, wineEnvironment } from '../support/release/artifacts.js';
import { inBareRoot } from './private-root.js';

const folder = temporaryFolder('release');
afterAll(() => folder[Symbol.dispose]());
const at = (...path: string[]): string => join(String(folder), ...path);
const released = (name = ''): string => join(inject('release'), name);
const EXECUTABLE = released('mts-linux-x64');
const wine = wineEnvironment(inject('winePrefix'));

async function run(program: string, args: string[], cwd = at(), env: NodeJS.ProcessEnv = {}): Promise<string> {
  return (await execute(program, args, cwd, env)).stdout;
}

const aliasOf = ({ url }: ServerProcess): NodeJS.ProcessEnv => ({
  MC_HOST_srv: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
});

/** @param [inside] the path under which `mts` sees `directory` */
async function expectRoundTrip(
  mts: (...args: string[]) => Promise<string>,
  directory: string,
  inside = directory,
): Promise<void> {
  const content = randomBytes(20_000_000);
  writeFileSync(join(directory, 'in.bin'), content);
  await mts('mb', 'srv/files');
  await mts('cp', `${inside}/in.bin`, 'srv/files/a.bin');
  await mts('cp', 'srv/files/a.bin', `${inside}/out.bin`);
  expect(readFileSync(join(directory, 'out.bin')).equals(content)).toBe(true);
}

it('the release files have matching checksums', async () => {
  const checked = await run('sha256sum', ['--check', 'SHA256SUMS'], released());
  expect(checked.match(/: OK$/gm)).toHaveLength(readdirSync(released()).length - 1);
});

it(
  'the release script fails and leaves no files if the executable corrupts an upload',
  { tags: ['soak'] },
  async () => {
    const files = ['.node-version', 'package.json', 'package-lock.json', 'oclif.manifest.json'];
    for (const name of [...files, 'bin', 'dist', 'packaging', 'src'])
      cpSync(join(ROOT, name), at('faulty', name), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules'), at('faulty/node_modules'));
    const main = at('faulty/packaging/executable/main.ts');
    writeFileSync(main, corruptRequests(/^POST/) + readFileSync(main, 'utf8'));
    cpSync(released('SHA256SUMS'), at('faulty/release/SHA256SUMS'));
    await expect(run(NODE, ['--import', 'tsx', 'packaging/release.ts'], at('faulty'))).rejects.toThrow(
      'mts-linux-x64 failed the form transfer check',
    );
    expect(readdirSync(at('faulty/release'))).toEqual([]);
  },
);

it.each(['linux-x64', 'windows-x64.exe'])(
  'the release lists the components of mts-%s in an SBOM, and includes the text of every licence',
  (name) => {
    const sbom = readFileSync(released(`sbom-${name.replace('.exe', '')}.cdx.json`), 'utf8');
    const { components } = JSON.parse(sbom) as { components: { name: string; purl: string }[] };
    // esbuild names each CommonJS or lazily loaded module after its file.
    const modules = readFileSync(released(`mts-${name}`), 'latin1').matchAll(
      /\(\{"node_modules\/((?:@[\w.-]+\/)?[\w.-]+)\//g,
    );
    const packages = [...new Set([...modules].map(([, found]) => found))];
    expect(packages.length).toBeGreaterThan(100);
    const expected = [...packages, 'Node.js', 'preact', 'snappy', 'snap', 'highway', 'lz4_flex', 'smallvec'];
    expect(expected.filter((one) => !components.some((component) => component.name === one))).toEqual([]);

    const sections = readFileSync(released('THIRD-PARTY-LICENSES'), 'utf8').split(/^(?=pkg:)/m);
    const hasTerms = (purl: string): boolean =>
      sections.some((text) => text.startsWith(`${purl}\n`) && /warrant/i.test(text));
    expect(components.filter(({ purl }) => !hasTerms(purl))).toEqual([]);
  },
);

describe('the Windows executable under Wine', () =>
  testPlatform(new Host({ platform: 'win32', mts: [released('mts-windows-x64.exe')], node: NODE_EXE, wine })));

describe('the executable', () => {
  it('is the Node.js of .node-version and at most 35 MB more', async () => {
    expect(await run(EXECUTABLE, ['--version'])).toContain(`(node v${RELEASE_NODE_VERSION}`);
    expect(statSync(EXECUTABLE).size - statSync(NODE).size).toBeLessThan(35e6);
  });

  it('works for a non-root user in a read-only root file system without Node.js', async () => {
    const { data, program } = inBareRoot(at('bare'), EXECUTABLE, 'exec');
    const env = { MINIO_BROWSER: 'on', MINIO_COMPRESSION_ENABLE: 'on', MINIO_CI_CD: '1', MTS_REQUEST_WORKERS: '2' };
    await using server = await ServerProcess.start(['/data/drive{1...4}'], env, { program: program('minio') });
    const mts = (...args: string[]): Promise<string> => run(program('mc'), args, at(), aliasOf(server));
    await expect.poll(() => workersOf(server)).toHaveLength(2);
    expect(statSync(`/proc/${server.pid}`).uid).toBe(65534);
    expect(await run(program('minio'), ['--version'])).toMatch(/^minio version RELEASE/);

    await expectRoundTrip(mts, data, '/data');
    writeFileSync(join(data, 'a.csv'), `name,total\n${'a,1\n'.repeat(5000)}b,2\n`);
    await mts('cp', '/data/a.csv', 'srv/files');
    expect(await mts('sql', '-e', "select name from s3object where total = '2'", 'srv/files/a.csv')).toBe('b\n');
    expect(await mts('format', 'inspect', '/data/drive{1...4}')).toContain('/data/drive4');
    expect(await mts('admin', 'user', 'add', '--help')).toContain('USAGE');
    expect(await mts('autocomplete', 'words', 'bash', '--', 'mts ls srv/fi')).toContain('srv/files/');
    await mts('admin', 'user', 'add', 'srv', 'reader', 'reader-secret');

    const page = await (
      await fetch(server.url, { headers: { accept: 'text/html', 'user-agent': 'Mozilla/5.0' } })
    ).text();
    const script = await fetch(new URL(/src="([^"]+\.js)"/.exec(page)![1]!, server.url));
    expect([script.status, script.headers.get('content-type')]).toEqual([200, 'text/javascript; charset=utf-8']);

    const command = `stty rows 40 cols 140; ${program('mts')} dashboard srv`;
    const dashboard = spawn('script', ['--quiet', '--return', '--flush', '--command', command, '/dev/null'], {
      env: { PATH: process.env['PATH'], TERM: 'xterm', ...aliasOf(server) },
    });
    let screen = '';
    dashboard.stdout.on('data', (chunk: Buffer) => (screen += chunk.toString()));
    await expect.poll(() => screen).toContain(`127.0.0.1:${server.port}`);
    dashboard.stdin.write('q');
    expect(await once(dashboard, 'exit')).toEqual([0, null]);

    await mts('admin', 'service', 'restart', '--json', 'srv');
    await expect.poll(() => mts('cat', 'srv/files/a.csv')).toMatch(/b,2\n$/);
    // The add-ons are loaded, and no file is left of them.
    expect(readFileSync(`/proc/${server.pid}/maps`, 'utf8')).toMatch(/r-xp .*\/tmp\/\.mts-\S+ \(deleted\)/);
    expect(readdirSync(`/proc/${server.pid}/root/tmp`)).toEqual([]);
    expect(server.output).not.toMatch(/native/);
    expect(await server.end()).toBe(0);
  });

  it('works without its add-ons if /tmp is mounted with noexec, and says so', { tags: ['soak'] }, async () => {
    const { data, program } = inBareRoot(at('noexec'), EXECUTABLE, 'noexec');
    const env = { MINIO_COMPRESSION_ENABLE: 'on' };
    await using server = await ServerProcess.start(['/data/drive'], env, { program: program('mts') });
    await expectRoundTrip((...args) => run(program('mts'), args, at(), aliasOf(server)), data, '/data');
    expect(server.output.match(/Set TMPDIR/g)).toHaveLength(1);
    expect(server.output).toContain('stored uncompressed');
    expect(server.output).not.toMatch(/npm|--omit/);
  });

  it(
    'ignores NODE_OPTIONS, opens no debugger on SIGUSR1 and prints no Node.js warnings, in any of its processes',
    { tags: ['soak'] },
    async () => {
      const [minio, mc, preload] = [at('minio'), at('mc'), at('preload.cjs')];
      for (const link of [minio, mc]) symlinkSync(EXECUTABLE, link);
      writeFileSync(preload, `require('node:fs').writeFileSync(${JSON.stringify(at('preloaded'))}, '');`);
      const env = { NODE_OPTIONS: `--require ${preload} --max-old-space-size=8`, NODE_PENDING_DEPRECATION: '1' };
      await using server = await ServerProcess.start(
        [at('drive')],
        { ...env, MTS_REQUEST_WORKERS: '2' },
        { program: minio },
      );
      const mts = (...args: string[]): Promise<string> => run(mc, args, at(), { ...env, ...aliasOf(server) });
      const client = spawn(mc, ['admin', 'trace', 'srv'], { env: { ...env, ...aliasOf(server), HOME: at() } });
      onTestFinished(() => void client.kill());
      let trace = '';
      for (const stream of [client.stdout, client.stderr])
        stream.on('data', (chunk: Buffer) => (trace += chunk.toString()));
      await expect.poll(() => fetch(`${server.url}/traced`).then(() => trace)).toContain('/traced');

      const pids = (): number[] => [client.pid!, server.pid, ...workersOf(server)];
      const names = (): string[] => pids().map((pid) => readFileSync(`/proc/${pid}/comm`, 'utf8').trim());
      await expect.poll(names).toEqual(['mc', 'minio', 'mts-worker', 'mts-worker']);
      const signalled = pids();
      for (const pid of signalled) process.kill(pid, 'SIGUSR1');

      await expectRoundTrip(mts, at());
      writeFileSync(at('a.csv'), 'name\na\n');
      await mts('cp', 'a.csv', 'srv/files');
      expect(await mts('sql', '-e', 'select name from s3object', 'srv/files/a.csv')).toBe('a\n');
      expect([pids(), client.signalCode, existsSync(at('preloaded'))]).toEqual([signalled, null, false]);
      expect(server.output + trace).not.toMatch(/debugger|inspector|\(node:/i);
    },
  );
});

describe('the npm package', () => {
  const tarball = (): string => released(`mts-${version}.tgz`);

  /** A repository with the files of the working tree. */
  function gitUrl(): string {
    const git = (...args: string[]): Buffer => execFileSync('git', args, { cwd: at('repository') });
    if (!existsSync(at('repository'))) {
      const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '--', ':!test'], {
        cwd: ROOT,
        encoding: 'utf8',
      });
      for (const file of files.trim().split('\n')) cpSync(join(ROOT, file), at('repository', file));
      git('init', '--quiet');
      git('add', '.');
      git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--quiet', '--message=Test');
    }
    return `git+file://${at('repository')}`;
  }

  async function expectInstallation(source: string, isGlobal: boolean): Promise<void> {
    using home = temporaryFolder('installation');
    const prefix = String(home);
    mkdirSync(join(prefix, 'lib'));
    writeFileSync(join(prefix, 'package.json'), '{}');
    const flags = ['--prefer-offline', '--no-audit', ...(isGlobal ? ['--global', '--prefix', prefix] : [])];
    await run('npm', ['install', ...flags, source], prefix, { CC: 'false', CXX: 'false' });
    const packages = join(prefix, isGlobal ? 'lib/node_modules' : 'node_modules');
    expect(parseInt(await run('du', ['--summarize', '--block-size=1', packages]))).toBeLessThan(50e6);

    const program = join(prefix, isGlobal ? 'bin/mts' : 'node_modules/.bin/mts');
    await using server = await ServerProcess.start([join(prefix, 'drive')], { MINIO_BROWSER: 'on' }, { program });
    await expectRoundTrip((...args) => run(program, args, prefix, aliasOf(server)), prefix);
    expect(readFileSync(`/proc/${server.pid}/maps`, 'utf8')).toMatch(/highwayhasher-.*\.node/);
    if (isGlobal) return;
    const test = `import { startServer } from 'mts'; const server = await startServer();
      console.log((await fetch(server.url + '/minio/health/live')).status); await server.close();`;
    expect(await run(process.execPath, ['--input-type=module', '--eval', test], prefix)).toBe('200\n');
  }

  it('installs globally from the tarball', { tags: ['soak'] }, () => expectInstallation(tarball(), true));
  it('installs globally from a git URL', { timeout: 900_000, tags: ['soak'] }, () =>
    expectInstallation(gitUrl(), true),
  );
  it('installs into a project from a git URL', { timeout: 900_000, tags: ['soak'] }, () =>
    expectInstallation(gitUrl(), false),
  );
});
