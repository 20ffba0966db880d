// @module-tag long
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { one, two } from '../support/fixtures/test-certificates.js';
import { WAIT_MS } from '../support/wait.js';

const BIN = join(import.meta.dirname, '../../bin');
const KEYS = { MINIO_ROOT_USER: 'test-operator', MINIO_ROOT_PASSWORD: 'test-operator-secret' };
/** The tests of signals and logs use request worker processes, because both must work across all processes. */
const WORKERS = { MTS_REQUEST_WORKERS: '2' };

let root: string;
const running: ChildProcess[] = [];
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'mts-command-test-'));
});
afterEach(async () => {
  for (const child of running.splice(0)) {
    if (child.exitCode !== null || child.signalCode !== null) continue;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  rmSync(root, { recursive: true, force: true });
});

/** The environment of this process without what would configure a server. */
function environment(more: Record<string, string> = {}): Record<string, string | undefined> {
  const clean = Object.entries(process.env).filter(([name]) => !name.startsWith('MINIO_'));
  return { ...Object.fromEntries(clean), HOME: root, ...more };
}

class Process {
  stdout = '';
  stderr = '';
  readonly exited: Promise<number | null>;

  constructor(readonly child: ChildProcess) {
    running.push(child);
    child.stdout!.on('data', (chunk: Buffer) => (this.stdout += chunk.toString()));
    child.stderr!.on('data', (chunk: Buffer) => (this.stderr += chunk.toString()));
    this.exited = new Promise((resolve) => child.on('close', (code) => resolve(code)));
  }

  /** Waits for output that matches. */
  async waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
    for (;;) {
      const match = pattern.exec(this.stdout) ?? pattern.exec(this.stderr);
      if (match !== null) return match;
      const more = Promise.race([once(this.child.stdout!, 'data'), once(this.child.stderr!, 'data'), this.exited]);
      await more;
      if (this.child.exitCode !== null && !pattern.test(this.stdout + this.stderr))
        throw new Error(`it ended without saying ${String(pattern)}:\n${this.stdout}${this.stderr}`);
    }
  }
}

function start(args: string[], env: Record<string, string> = KEYS, bin = 'run.js'): Process {
  return new Process(
    spawn(process.execPath, [join(BIN, bin), ...args], {
      cwd: root,
      env: environment(env),
      stdio: ['ignore', 'pipe', 'pipe'],
    }),
  );
}
function run(args: string[], env: Record<string, string> = KEYS, bin = 'run.js') {
  return spawnSync(process.execPath, [join(BIN, bin), ...args], {
    cwd: root,
    env: environment(env),
    encoding: 'utf8',
    timeout: WAIT_MS,
  });
}
const ADDRESS = ['--address', '127.0.0.1:0'];
const URL_LINE = /^API: (http\S+:(\d+))$/m;

describe('mts server', () => {
  it('starts without configuration, prints its address and credentials, and exits with 0 on a signal', async () => {
    const server = start(['server', ...ADDRESS, './data'], {});
    const url = (await server.waitForOutput(URL_LINE))[1]!;
    await server.waitForOutput(/^CLI: mts alias set local http/m);
    expect(server.stdout).toMatch(/RootUser: minioadmin[\s\S]*1 drive online, 0 drives offline[\s\S]*WARNING/);
    expect((await fetch(`${url}/minio/health/cluster`)).status).toBe(200);
    server.child.kill('SIGTERM');
    expect(await server.exited).toBe(0);
    expect(existsSync(join(root, 'data/.minio.sys/format.json'))).toBe(true);
  });

  it.each([
    ['run.js', 'is empty', '.'],
    ['minio.js', 'does not exist', 'certs'],
  ])('%s serves plain HTTP with a warning if the certificate directory %s', async (bin, _, directory) => {
    const server = start(['server', '-S', directory, ...ADDRESS, 'data'], KEYS, bin);
    await server.waitForOutput(/^API: http:/m);
    await server.waitForOutput(/public.crt and private.key were not found in .*: serving plain HTTP/);
  });

  it('reads MINIO_VOLUMES and MINIO_OPTS, lets arguments override them, and never prints custom credentials', async () => {
    const server = start(['server', ...ADDRESS], {
      ...KEYS,
      MINIO_VOLUMES: `${root}/v{1...4}`,
      MINIO_OPTS: '--address 127.0.0.1:1 --console-address 127.0.0.1:0',
    });
    await server.waitForOutput(/4 drives online, 0 drives offline/);
    const [, api] = await server.waitForOutput(URL_LINE);
    const [, web] = await server.waitForOutput(/^WebUI: (http:\S+)/m);
    const page = await fetch(api!, { headers: { accept: 'text/html' }, redirect: 'manual' });
    expect(page.headers.get('location')).toBe(`${web!}/`);
    expect(await (await fetch(web!)).text()).toContain('<title>mts</title>');
    // The console has its own origin here, so HTML pages in buckets are served without a Content-Security-Policy.
    expect((await fetch(`${api!}/site/index.html`)).headers.get('content-security-policy')).toBeNull();
    expect(server.stdout + server.stderr).not.toContain('test-operator');
    server.child.kill('SIGINT');
    expect(await server.exited).toBe(0);
  });

  it('uses the credentials and the valid settings of a legacy config.json', async () => {
    const credential = { accessKey: 'old-operator', secretKey: 'old-secret' };
    const old = { version: '18', credential, region: 'eu-1', notify: { redis: { 1: { enable: 'perhaps' } } } };
    const file = join(root, 'old/config.json');
    mkdirSync(join(root, 'old'));
    writeFileSync(file, JSON.stringify(old));
    const converted = run(['config', 'convert', 'old'], {});
    expect(converted.stdout).toMatch(/^# MINIO_ROOT_USER=old-operator\n[^]*^site name= region=eu-1$/m);
    expect(converted.stderr).toContain('notify.redis.1.enable is "perhaps"; it must be true or false');
    expect(converted.status).toBe(1);

    const launch = (): Process => start(['server', '--config-dir', 'old', ...ADDRESS, 'data'], {});
    const wrong = launch();
    await wrong.waitForOutput(/notify\.redis\.1\.enable is "perhaps"/);
    await wrong.waitForOutput(URL_LINE);
    wrong.child.kill('SIGTERM');
    expect(await wrong.exited).toBe(0);

    writeFileSync(file, JSON.stringify({ ...old, notify: {} }));
    const server = launch();
    const url = (await server.waitForOutput(URL_LINE))[1]!;
    const shown = run(['admin', 'config', 'get', 'old', 'site'], {
      MC_HOST_old: url.replace('//', '//old-operator:old-secret@'),
    });
    expect(shown.stdout).toBe('site name= region=eu-1\n');
    server.child.kill('SIGTERM');
    expect(await server.exited).toBe(0);
  });

  it('with --json prints one JSON object per line', async () => {
    const server = start(['server', '--json', ...ADDRESS, 'd{1...4}'], WORKERS);
    await server.waitForOutput(/server is up/);
    server.child.kill('SIGTERM');
    expect(await server.exited).toBe(0);
    const records = server.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(records.find(({ msg }) => msg === 'server is up')).toMatchObject({
      level: 'info',
      drivesOnline: 4,
      drivesOffline: 0,
      rootUser: 'minioadmin',
    });
    expect(records.some(({ level, msg }) => level === 'warn' && String(msg).includes('default credentials'))).toBe(
      true,
    );
    expect(server.stderr).toBe('');
  });

  it('finishes a request in flight before it exits', async () => {
    const server = start(['server', ...ADDRESS, 'data'], { ...KEYS, ...WORKERS });
    const [, url] = await server.waitForOutput(URL_LINE);
    const upload = request(`${url!}/bucket/key`, { method: 'PUT', headers: { 'Content-Length': 100_000 } });
    const answered = new Promise<IncomingMessage>((resolve, reject) =>
      upload.on('response', resolve).on('error', reject),
    );
    upload.write(Buffer.alloc(50_000));
    await new Promise((resolve) =>
      upload.once('socket', (socket) => (socket.connecting ? socket.once('connect', resolve) : resolve(undefined))),
    );
    await fetch(`${url!}/minio/health/live`);
    server.child.kill('SIGTERM');
    await server.waitForOutput(/stopping/);
    upload.end(Buffer.alloc(50_000));
    const response = await answered;
    response.resume();
    expect(response.statusCode).toBe(403);
    expect(await server.exited).toBe(0);
  });

  it('exits immediately on the second signal', async () => {
    const server = start(['server', ...ADDRESS, 'data'], { ...KEYS, ...WORKERS });
    const [, url] = await server.waitForOutput(URL_LINE);
    const hanging = request(`${url!}/bucket/key`, { method: 'PUT', headers: { 'Content-Length': 100_000 } });
    const cut = new Promise<void>((resolve) => hanging.on('error', () => resolve()).on('close', () => resolve()));
    hanging.write('some');
    await fetch(`${url!}/minio/health/live`);
    server.child.kill('SIGTERM');
    await server.waitForOutput(/stopping/);
    server.child.kill('SIGTERM');
    expect(await server.exited).toBe(0);
    await cut;
  });

  it('serves TLS from a directory and reloads a renewed certificate on SIGHUP', async () => {
    const certs = join(root, 'certs');
    mkdirSync(certs);
    const write = ({ cert, key }: { cert: string; key: string }): void => {
      writeFileSync(join(certs, 'public.crt'), cert);
      writeFileSync(join(certs, 'private.key'), key);
    };
    const subject = (port: string) =>
      new Promise<string>((resolve, reject) => {
        httpsGet(
          { host: '127.0.0.1', port, path: '/minio/health/live', rejectUnauthorized: false, agent: false },
          (response) => {
            const { getPeerCertificate } = response.socket as unknown as {
              getPeerCertificate: () => { subject: { CN: string } };
            };
            resolve(getPeerCertificate.call(response.socket).subject.CN);
            response.resume();
          },
        ).on('error', reject);
      });
    write(one);
    const server = start(['server', ...ADDRESS, '-S', certs, 'data'], { ...KEYS, ...WORKERS });
    const [, url, port] = await server.waitForOutput(URL_LINE);
    expect(url).toMatch(/^https:/);
    expect(await subject(port!)).toBe('localhost-one');
    write(two);
    server.child.kill('SIGHUP');
    await server.waitForOutput(/was reloaded/);
    expect(await subject(port!)).toBe('localhost-two');
    writeFileSync(join(certs, 'public.crt'), 'garbage');
    server.child.kill('SIGHUP');
    await server.waitForOutput(/the previous certificate remains in use/);
    expect(await subject(port!)).toBe('localhost-two');
  });

  it('logs when a drive goes offline and returns, and keeps serving', async () => {
    const server = start(['server', ...ADDRESS, 'd{1...4}']);
    const [, url] = await server.waitForOutput(URL_LINE);
    renameSync(join(root, 'd2'), join(root, 'away'));
    await server.waitForOutput(/WARN.*d2 went offline: .*is missing.*remount the drive/);
    expect((await fetch(`${url!}/minio/health/cluster`)).status).toBe(200);
    renameSync(join(root, 'away'), join(root, 'd2'));
    await server.waitForOutput(/d2 is back online/);
  });
});

describe('mts server refuses to start, with exit code 1 and a hint', () => {
  it.each([
    ['without a drive', ['server'], {}, /no drives specified.*mts server \.\/data/],
    ['on the root folder', ['server', '/'], {}, /root endpoint/],
    ['with a malformed range', ['server', 'd{1..4}'], {}, /\{N\.\.\.M\}/],
    ['with 17 drives', ['server', 'd{1...17}'], {}, /17 drives/],
    ['with a bad address', ['server', '--address', '9000', 'd'], {}, /not a valid listen address/],
    [
      'with an address of another machine',
      ['server', '--address', '198.51.100.7:0', 'd'],
      {},
      /not assigned to this machine/,
    ],
    [
      'with a short password',
      ['server', 'd'],
      { MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: 'short' },
      /at least 8/,
    ],
    [
      'with a mistyped folder for certificates',
      ['server', '--certs-dir', 'certz', 'd'],
      {},
      /public.crt and private.key were not found in certz/,
    ],
    ['with an unknown flag', ['server', '--bogus', 'd'], {}, /--bogus/],
    [
      'with a parity the drives cannot carry',
      ['server', 'd{1...4}'],
      { MINIO_STORAGE_CLASS_STANDARD: 'EC:3' },
      /at most 2/,
    ],
  ])('%s', (_, args, env, words) => {
    const result = run(args, env);
    expect(result.stderr).toMatch(words);
    expect(result.stderr.trim().split('\n')).toHaveLength(1);
    expect(result.status).toBe(1);
    expect(existsSync(join(root, 'd'))).toBe(false);
  });

  it('if the open file limit is too low, with the command that raises it', () => {
    const result = spawnSync(
      'bash',
      ['-c', 'ulimit -n 100; exec "$@"', 'bash', process.execPath, join(BIN, 'run.js'), 'server', ...ADDRESS, 'data'],
      { cwd: root, env: environment(KEYS), encoding: 'utf8' },
    );
    expect(result.status).toBe(1);
    expect(result.stderr).toMatch(/^mts: <ERROR> The open file limit is 100, .*`ulimit -n 65536`.*\n$/);
  });

  it('on a port that is in use, before it writes to a drive', async () => {
    const holder = createServer().listen(0, '127.0.0.1');
    await once(holder, 'listening');
    const { port } = holder.address() as { port: number };
    const result = run(['server', '--address', `127.0.0.1:${port}`, 'd']);
    holder.close();
    expect(result.stderr).toMatch(new RegExp(`port ${port} of 127.0.0.1 is in use.*ss -ltnp`));
    expect(result.status).toBe(1);
    expect(existsSync(join(root, 'd'))).toBe(false);
  });

  it(
    'on a wrong number of drives and on drives of another deployment, as JSON if requested',
    { tags: ['long'] },
    async () => {
      for (const name of ['a', 'b']) {
        const server = start(['server', ...ADDRESS, `${name}{1...4}`]);
        await server.waitForOutput(URL_LINE);
        server.child.kill('SIGTERM');
        await server.exited;
      }
      const before = readFileSync(join(root, 'a1/.minio.sys/format.json'), 'utf8');
      expect(run(['server', 'a{1...2}']).stderr).toMatch(/pool of 4 drives, but "a\{1\.\.\.2\}" specifies 2/);
      const mixed = run(['server', '--json', 'a1', 'a2', 'b3', 'b4']);
      expect(mixed.status).toBe(1);
      // A slow start logs other records first.
      const records = mixed.stdout.trim().split('\n');
      expect(records.map((line): unknown => JSON.parse(line)).at(-1)).toMatchObject({
        level: 'fatal',
        msg: expect.stringContaining('different deployments') as string,
        hint: expect.any(String) as string,
      });
      expect(readFileSync(join(root, 'a1/.minio.sys/format.json'), 'utf8')).toBe(before);
    },
  );
});

describe('the minio shim', () => {
  it('prints its version in the format that test suites match, and identifies itself as mts', () => {
    for (const flag of ['--version', '-v']) {
      const result = run([flag], {}, 'minio.js');
      expect(result.stdout).toMatch(
        /^minio version RELEASE\.2025-10-15T17-29-55Z \(commit-id=mts-\d+\.\d+\.\d+\)\n.*mts/,
      );
      expect(result.status).toBe(0);
    }
  });

  it('serves with the command lines that test suites use', async () => {
    const server = start(
      [
        '-C',
        join(root, 'c'),
        'server',
        '--json',
        '--anonymous',
        '--config-dir',
        join(root, 'c'),
        '--console-address',
        '127.0.0.1:0',
        ...ADDRESS,
        'data',
      ],
      KEYS,
      'minio.js',
    );
    await server.waitForOutput(/server is up/);
    server.child.kill('SIGTERM');
    expect(await server.exited).toBe(0);
    const plain = start(
      ['server', ...ADDRESS, 'data'],
      { MINIO_ACCESS_KEY: 'accesskey', MINIO_SECRET_KEY: 'secretkey' },
      'minio.js',
    );
    const [, url] = await plain.waitForOutput(URL_LINE);
    expect((await fetch(`${url!}/minio/health/ready`)).status).toBe(200);
  });
});
