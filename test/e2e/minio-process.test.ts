// @module-tag long
/** The `minio` command as operators, init systems and test harnesses see it. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { workersOf } from '../support/servers/server-process.js';
import { WAIT_MS } from '../support/wait.js';

const root = join(import.meta.dirname, '../..');

it('the minio command has its own process name, reports default credentials, and opens no debugger', async () => {
  using folder = temporaryFolder('process');
  const home = String(folder);
  const [user, password] = ['minioadmin', 'minioadmin'];
  const env = {
    HOME: home,
    MINIO_CI_CD: '1',
    MTS_REQUEST_WORKERS: '2',
    MINIO_ROOT_USER: user,
    MINIO_ROOT_PASSWORD: password,
  };
  const args = ['--inspect-port=0', join(root, 'bin/minio.js'), 'server', '--address', '127.0.0.1:0', join(home, 'd')];
  const server = spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  onTestFinished(() => void server.kill('SIGKILL'));
  let stderr = '';
  server.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  await expect.poll(() => stderr, { timeout: WAIT_MS }).toContain('API: ');
  const pids = (): number[] => [server.pid!, ...workersOf({ pid: server.pid! })];
  await expect
    .poll(() => pids().map((pid) => readFileSync(`/proc/${pid}/comm`, 'utf8')))
    .toEqual(['minio\n', 'mts-worker\n', 'mts-worker\n']);

  for (const pid of pids()) process.kill(pid, 'SIGUSR1');
  const alias = `http://${user}:${password}@${/^API: http:\/\/(\S+)/m.exec(stderr)?.[1]}`;
  const report = await new Promise((resolve) =>
    execFile(
      process.execPath,
      [join(root, 'bin/run.js'), 'doctor', '--json', 't'],
      { env: { HOME: home, MC_HOST_t: alias } },
      (_, stdout) => resolve(stdout),
    ),
  );
  expect(report).toContain(`default credentials ${user}:${password}`);
  server.kill();
  expect(await once(server, 'close')).toEqual([0, null]);
  expect(stderr).not.toContain('Debugger');
});
