/**
 * The probes, the metrics and `cluster status` agree on drives that are mounted read-only, and on a set without disks.
 * @module-tag system
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { WAIT_MS } from '../support/wait.js';

const POLL = { timeout: WAIT_MS, interval: 250 };
const ENV = {
  MINIO_PROMETHEUS_AUTH_TYPE: 'public',
  MINIO_DEFAULT_BUCKETS: 'data:public',
  MINIO_ERASURE_SET_DRIVE_COUNT: '4',
};

async function statusOf({ url }: ServerProcess, path: string, init?: RequestInit): Promise<number> {
  const response = await fetch(`${url}/${path}`, init);
  await response.arrayBuffer();
  return response.status;
}

async function reports(server: ServerProcess): Promise<unknown[]> {
  const metrics = await (await fetch(`${server.url}/minio/v2/metrics/cluster`)).text();
  return [await statusOf(server, 'minio/health/cluster'), /^minio_cluster_health_status\S* (\d)/m.exec(metrics)?.[1]];
}

it('the server reports read-only drives, and their recovery, without any request', async () => {
  using folder = temporaryFolder('read-only');
  const drives = [1, 2, 3, 4].map((number) => join(String(folder), `d${number}`));
  for (const drive of drives) {
    mkdirSync(drive);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', drive]);
  }
  try {
    await using server = await ServerProcess.start(drives, ENV);
    // The remount fails while a file is open for writing.
    const remount = async (mode: string): Promise<void> => {
      for (const drive of drives.slice(0, 2))
        await expect.poll(() => spawnSync('mount', ['-o', `remount,${mode}`, drive]).status, POLL).toBe(0);
    };
    await remount('ro');
    await expect.poll(() => reports(server), POLL).toEqual([503, '0']);
    expect(await statusOf(server, 'minio/health/cluster/read')).toBe(200);
    expect(await statusOf(server, 'data/key', { method: 'PUT', body: 'x' })).not.toBe(200);
    await expect(server.mts('cluster', 'status', 'srv')).rejects.toMatchObject({
      code: 2,
      stdout: expect.stringMatching(/writable again.*remount/s) as string,
    });
    await remount('rw');
    await expect.poll(() => reports(server), POLL).toEqual([200, '1']);
  } finally {
    spawnSync('umount', ['-l', ...drives]);
  }
});

it(
  'the server does not format an erasure set whose drives are all empty, until the format rebuild command that it prints is run',
  { tags: ['soak'] },
  async () => {
    using folder = temporaryFolder('empty-set');
    const drives = Array.from({ length: 8 }, (_, index) => join(String(folder), `d${index + 1}`));
    const lost = drives.slice(4);
    await using server = await ServerProcess.start(drives, ENV);
    await expect.poll(() => statusOf(server, 'data/key', { method: 'PUT', body: 'x' }), POLL).toBe(200);
    await server.end();
    for (const drive of lost) {
      rmSync(drive, { recursive: true });
      mkdirSync(drive);
    }
    const refused = server.start().catch(() => undefined);
    const command = (): string[] | undefined => /`mts (format rebuild [^`]+)`/.exec(server.output)?.[1]?.split(' ');
    await expect.poll(command, POLL).toBeDefined();
    await expect.poll(() => reports(server), POLL).toEqual([503, '0']);
    expect(lost.filter((drive) => existsSync(join(drive, '.minio.sys')))).toEqual([]);

    await server.end();
    await refused;
    await server.mts(...command()!, '--yes');
    await server.start();
    await expect.poll(() => statusOf(server, 'minio/health/cluster/read'), POLL).toBe(200);
  },
);
