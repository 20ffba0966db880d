/** mts does not write to drives that a MinIO on this machine is serving, and starts beside any other MinIO. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer } from '../../src/server/main/index.js';
import { silentLog } from '../../src/shared/base/index.js';
import { runMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { reservePort } from '../support/ports.js';
import { MTS, ServerProcess } from '../support/servers/server-process.js';
import { until } from '../support/wait.js';
import { MINIO } from './servers.js';

const folder = temporaryFolder('running-minio');
const at = (name: string): string => join(folder.toString(), name);
const children: ChildProcess[] = [];

/** Without CAP_SYS_PTRACE, root sees only the command line and the mounts of MinIO's process, as another user does. */
const AS_ANOTHER_USER = ['setpriv', '--bounding-set=-sys_ptrace'];

afterAll(async () => {
  const running = children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  await Promise.all(running.map((child) => (child.kill('SIGKILL'), once(child, 'exit'))));
  folder[Symbol.dispose]();
});

function start([program = '', ...words]: readonly string[], env: Record<string, string> = {}) {
  const child = spawn(program, words, {
    env: { ...process.env, MINIO_CI_CD: '1', MINIO_BROWSER: 'off', MTS_REQUEST_WORKERS: '1', ...env },
    cwd: folder.toString(),
  });
  children.push(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const isClosed = (): boolean => child.exitCode !== null && child.stderr.closed;
  return { child, output: () => output, ended: () => until(() => (isClosed() || output.includes('API:')) && output) };
}

/** Resolves when MinIO listens. In a container, it keeps waiting instead if its URLs have a loopback address. */
async function startMinio(drives: readonly string[], { prefix = [] as string[], env = {}, port = 0 } = {}) {
  const address = `127.0.0.1:${port || (await reservePort())}`;
  const { child, output } = start([...prefix, MINIO, 'server', '--address', address, ...drives], env);
  await until(() =>
    fetch(`http://${address}/minio/health/live`).then(Boolean, () => output().includes('containerized')),
  );
  return child;
}

/** Rejects if the server does not start. */
async function serve(drives: readonly string[], readOnly = false): Promise<void> {
  await (await startServer({ drives, readOnly })).close();
}

/** Returns the startup banner of the mts server, or its error message. */
async function serveAsAnotherUser(drive: string): Promise<string> {
  const { child, ended } = start([...AS_ANOTHER_USER, process.execPath, MTS, 'server', '--address=127.0.0.1:0', drive]);
  return ended().finally(() => child.kill('SIGKILL'));
}

const inUse = ({ pid }: { readonly pid?: number | undefined }): string => `is in use by MinIO (process ${pid})`;

describe.concurrent('an mts server beside a running MinIO with four drives', () => {
  const drives = [at('drive{1...4}')];
  let minio: ServerProcess;
  beforeAll(async () => {
    minio = await ServerProcess.start(drives, { MINIO_CI_CD: '1' }, { program: MINIO });
    await minio.mts('mb', 'srv/data');
  });
  afterAll(() => minio.end('SIGKILL'));

  it("refuses MinIO's drives, and writes nothing to them", async () => {
    await expect(serve(drives)).rejects.toThrow(`${at('drive1')} ${inUse(minio)}`);
    expect(existsSync(at('drive1/.minio.sys/mts'))).toBe(false);
  });

  it("refuses one of MinIO's drives under another path", async () => {
    symlinkSync(at('drive3'), at('link'));
    await expect(serve([at('fresh'), at('link')])).rejects.toThrow(`${at('link')} ${inUse(minio)}`);
    expect(existsSync(at('fresh'))).toBe(false);
  });

  it("refuses MinIO's drives also if it runs as another user", async () => {
    expect(await serveAsAnotherUser(at('drive{1...4}'))).toContain(inUse(minio));
  });

  it("can serve MinIO's drives read-only", () => expect(serve(drives, true)).resolves.toBeUndefined());

  it('serves other drives', () => expect(serve([at('drive5')])).resolves.toBeUndefined());

  it.sequential("cannot convert onto or from MinIO's drives", async () => {
    await serve([at('source')]);
    const [onto, from] = await Promise.all([
      runMts(['convert', at('source'), ...drives], {}),
      runMts(['convert', ...drives, at('converted')], {}),
    ]);
    expect(onto).toMatchObject({ code: 1, stderr: expect.stringContaining(inUse(minio)) as string });
    expect(from).toMatchObject({ code: 1, stderr: expect.stringContaining(`(process ${minio.pid})`) as string });
  });
});

describe.concurrent('the check whether a running MinIO uses a drive', () => {
  it('waits for a MinIO that is exiting', async () => {
    mkdirSync(at('exiting'));
    await serve([at('exiting')]);
    const minio = await startMinio(['exiting']);
    const info = (text: string): void => void (text.includes(inUse(minio)) && minio.kill('SIGKILL'));
    await (await startServer({ drives: [at('exiting')], log: { ...silentLog, info } })).close();
    expect(minio.killed).toBe(true);
  });

  it("takes MinIO's drives from MINIO_VOLUMES, which overrides its arguments", async () => {
    for (const name of ['named', 'overridden']) mkdirSync(at(name));
    const minio = await startMinio([at('overridden')], { env: { MINIO_VOLUMES: at('named') } });
    await serve([at('overridden')]);
    await expect(serve([at('named')])).rejects.toThrow(inUse(minio));
  });

  it("ignores drives that were added to MinIO's settings file after its start", async () => {
    for (const name of ['before', 'after']) mkdirSync(at(name));
    writeFileSync(at('settings'), `MINIO_VOLUMES=${at('before')}\n`);
    const minio = await startMinio([], { env: { MINIO_CONFIG_ENV_FILE: at('settings') } });
    await expect(serve([at('before')])).rejects.toThrow(inUse(minio));
    writeFileSync(at('settings'), `MINIO_VOLUMES=${at('after')}\n`);
    await serve([at('after')]);
  });

  it("counts only the drive URLs of MinIO's own node", async () => {
    const [port, otherPort] = [await reservePort(), await reservePort()];
    for (const name of ['own1', 'own2', 'peer1', 'peer2']) mkdirSync(at(name));
    const urls = [1, 2].flatMap((n) => [
      `http://127.0.0.1:${port}${at(`own${n}`)}`,
      `http://127.0.0.1:${otherPort}${at(`peer${n}`)}`,
    ]);
    const minio = await startMinio(urls, { port });
    await serve([at('peer1')]);
    await expect(serve([at('own2')])).rejects.toThrow(inUse(minio));
  });

  it("recognizes the directory that is mounted into MinIO's container, not the host directory with the same path", async () => {
    for (const name of ['volume', 'data']) mkdirSync(at(name));
    const prefix = ['unshare', '--mount', 'sh', '-c', 'mount --bind volume data && exec "$@"', 'sh'];
    const minio = await startMinio([at('data')], { prefix });
    await serve([at('data')]);
    const [same, mounted] = await Promise.all([
      serveAsAnotherUser(at('data')),
      serveAsAnotherUser(at('volume')),
      expect(serve([at('volume')])).rejects.toThrow(inUse(minio)),
    ]);
    expect(same).toContain('API:');
    expect(mounted).toContain(inUse(minio));
  });

  it('does not mistake mts, or a wrapper that is named minio, for MinIO', async () => {
    for (const name of ['bin', 'wrapped']) mkdirSync(at(name));
    symlinkSync(process.execPath, at('bin/minio'));
    const standIn = join(MTS, '../minio.js');
    writeFileSync(
      at('minio'),
      `#!/bin/sh\n'${at('bin/minio')}' '${standIn}' "$@" &\ntrap 'kill $!' TERM\nwait\nwait\n`,
    );
    chmodSync(at('minio'), 0o755);
    await using server = await ServerProcess.start([at('wrapped')], {}, { program: at('minio') });
    await expect(serve([at('wrapped')]).finally(() => server.end())).rejects.toThrow('is already in use by process');
  });
});
