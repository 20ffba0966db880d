// @module-tag long
/** Runs the admin commands as child processes, against a server with four drives in the test process. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { S3 } from '../../src/shared/client/s3.js';
import { openAdmin, type AdminFixture } from '../support/servers/admin-server.js';
import { runMts, spawnMts, type Ended } from '../support/clients/mts.js';

let admin: AdminFixture;
let s3: S3;
beforeAll(async () => {
  admin = await openAdmin(4);
  const { url, accessKey, secretKey } = admin.server;
  s3 = new S3({ name: 'loc', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  await s3.createBucket('photos');
  for (const key of ['a', 'b', 'c/d'])
    await s3.request({ method: 'PUT', bucket: 'photos', key, body: Buffer.alloc(300_000, key) });
});
afterAll(async () => {
  s3.transport.close();
  await admin.close();
});

const environment = (): Record<string, string> => ({
  MC_HOST_loc: admin.server.url.replace('://', `://${admin.server.accessKey}:${admin.server.secretKey}@`),
});
const run = (...words: string[]): Promise<Ended> => runMts(words, environment());

describe('admin jobs and admin scanner', () => {
  it('report the state and the recent progress of the scanner', async () => {
    expect((await run('admin', 'jobs', 'status', '--wait', 'loc', 'scanner')).stdout).toMatch(/^Kind: +scanner$/m);
    expect((await run('admin', 'jobs', 'list', '--json', 'loc')).objects).toMatchObject([{ id: 'scanner' }]);
    expect((await run('admin', 'scanner', 'status', 'loc')).stdout).toMatch(/^Last minute: +\d+ objects? scanned/m);
  });
});

describe('admin info', () => {
  it("shows the servers and mc's summary line", async () => {
    const { code, stdout } = await run('admin', 'info', 'loc');
    expect(code).toBe(0);
    expect(stdout).toContain('Drives: 4/4 OK');
    expect(stdout.trimEnd()).toMatch(/\n4 drives online, 0 drives offline, EC:2$/);
  });

  it('prints the server’s response with --json', async () => {
    const { objects } = await run('admin', 'info', '--json', 'loc/');
    expect(objects).toMatchObject([{ status: 'success', info: { mode: 'online', backend: { onlineDisks: 4 } } }]);
  });

  it('fails for an unknown alias', async () => {
    expect(await run('admin', 'info', 'nosuch')).toMatchObject({
      code: 1,
      stderr: 'mts: <ERROR> Unable to initialize admin connection. No such alias `nosuch` found.\n',
    });
  });
});

describe('heal', () => {
  it('reports damage in a dry run, heals it, and then finds nothing to heal', async () => {
    rmSync(join(admin.drives[1] ?? '', 'photos', 'a'), { recursive: true });
    rmSync(join(admin.drives[2] ?? '', 'photos', 'c'), { recursive: true });
    const dry = await run('heal', '-r', '--dry-run', 'loc/photos');
    expect(dry).toMatchObject({ code: 0, stderr: '' });
    expect(dry.stdout).toContain(`[Yellow -> Yellow] photos/a: missing on ${admin.drives[1] ?? ''}\n`);
    expect(dry.stdout).toContain('Would heal:\t2/3 objects');
    const healed = await run('admin', 'heal', '-r', 'loc');
    expect(healed).toMatchObject({ code: 0, stderr: '' });
    expect(healed.stdout).toContain('[Yellow -> Green] photos/c/d\n');
    expect(healed.stdout).toContain(`${admin.drives[1] ?? ''}: 1 item missing or corrupted, all healed`);
    const again = await run('heal', '-r', '--scan', 'deep', '--json', 'loc/photos');
    expect(again.objects.filter(({ type }) => type === 'object')).toHaveLength(3);
    expect(again.objects.at(-1)).toMatchObject({
      status: 'success',
      type: 'summary',
      objects_scanned: 3,
      objects_healed: 0,
      items_failed: 0,
    });
  });

  it('fails if an item cannot be healed', async () => {
    for (const drive of admin.drives.slice(0, 3)) rmSync(join(drive, 'photos', 'b'), { recursive: true });
    const { code, stdout } = await run('heal', '-r', 'loc/photos');
    expect(code).toBe(1);
    expect(stdout).toContain('photos/b');
    expect(stdout).toContain('Failed:\t1 item');
    expect((await run('heal', 'loc')).code).toBe(1);
    expect((await run('cluster', 'losses', '--acknowledge', '--yes', 'loc')).code).toBe(0);
    expect((await run('admin', 'quarantine', 'empty', '--yes', 'loc')).stdout).toContain('1 version');
  });

  it('without a path lists the drives that are being healed', async () => {
    expect(await run('heal', 'loc')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^No active healing is detected for new drives\./) as string,
    });
  });
});

describe('cluster status', () => {
  it("reports the cluster's health in its exit status", async () => {
    expect(await run('cluster', 'status', 'loc')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^HEALTHY .* 4 drives online, 0 drives offline, EC:2\n/) as string,
    });
    expect(await run('cluster', 'status', '--local', ...admin.drives.slice(0, 3))).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^DEGRADED .* 3 drives online, 1 drive offline/) as string,
    });
    expect((await run('cluster', 'status', '--local', ...admin.drives.slice(0, 2))).code).toBe(2);
    const { code, objects } = await run('cluster', 'status', '--json', '--local', ...admin.drives.slice(0, 1));
    expect(code).toBe(3);
    expect(objects).toMatchObject([{ health: 'no-reads', drivesOnline: 1, drivesOffline: 3 }]);
    expect((await run('cluster', 'status', 'nosuch')).code).toBe(4);
    expect((await runMts(['cluster', 'status'], {})).code).toBe(4);
  });
});

describe('admin trace', () => {
  it('streams requests without their signatures', async () => {
    const child = spawnMts(['admin', 'trace', '-v', '--json', '--funcname', 's3.HeadBucket', 'loc'], environment());
    let text = '';
    child.stdout?.on('data', (chunk: Buffer) => (text += chunk.toString()));
    await expect
      .poll(
        async () => {
          await s3.request({ method: 'HEAD', bucket: 'photos' });
          return text;
        },
        { timeout: 20_000, interval: 200 },
      )
      .toContain('\n');
    child.kill();
    const event = JSON.parse(text.split('\n')[0] ?? '') as { request: { headers: Record<string, string[]> } };
    expect(event).toMatchObject({
      type: 'S3',
      api: 's3.HeadBucket',
      request: { method: 'HEAD', path: '/photos/' },
      response: { statusCode: 200 },
    });
    expect(event.request.headers['Authorization']).toEqual(['*REDACTED*']);
  });

  it('refuses an unknown call type', async () => {
    expect(await run('admin', 'trace', '--call', 'nosuch', 'loc')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('`nosuch` is not a valid call type') as string,
    });
  });
});

describe('admin prometheus', () => {
  it('generates a configuration whose token the server accepts', async () => {
    const { stdout } = await run('admin', 'prometheus', 'generate', 'loc', 'node');
    const token = /bearer_token: (\S+)/.exec(stdout)?.[1] ?? '';
    expect(stdout).toContain(`targets: ['${new URL(admin.server.url).host}']`);
    const answer = await fetch(`${admin.server.url}/minio/v2/metrics/node`, {
      headers: { authorization: `Bearer ${token}` },
    });
    expect(answer.status).toBe(200);
  });

  it('prints metrics that count the requests', async () => {
    const { objects } = await run('admin', 'prometheus', 'metrics', '--json', 'loc');
    const families = objects[0] as unknown as {
      name: string;
      type: string;
      metrics: { labels: Record<string, string>; value: string }[];
    }[];
    const puts = families
      .find(({ name }) => name === 'minio_s3_requests_total')
      ?.metrics.find(({ labels }) => labels['api'] === 'putobject');
    expect(puts?.value).toBe('3');
  });
});

it('heal --upgrade-parity runs a job that raises the parity of objects, and refuses --dry-run', async () => {
  await run('admin', 'config', 'set', 'loc', 'storage_class', 'standard=EC:1');
  await s3.request({ method: 'PUT', bucket: 'photos', key: 'weak', body: Buffer.from('data') });
  await run('admin', 'config', 'reset', 'loc', 'storage_class');
  expect((await run('heal', '--upgrade-parity', '-n', 'loc')).stderr).toContain('--dry-run cannot be combined');
  expect((await run('heal', '--upgrade-parity', 'loc/nosuch')).code).toBe(1);
  expect(await run('heal', '--upgrade-parity', '--json', 'loc/photos/w')).toMatchObject({
    code: 0,
    objects: [{ kind: 'upgrade-parity', state: 'completed', done: { objects: 1 } }],
  });
  await s3.request({ method: 'DELETE', bucket: 'photos', key: 'weak' });
  const body = Buffer.from('{"updateParity":true}');
  await expect(s3.request({ method: 'POST', plainPath: '/minio/admin/v3/heal/', body })).rejects.toThrow(
    '--upgrade-parity',
  );
});

describe('admin service', () => {
  it('freezes S3 requests, not admin calls, until it unfreezes them', async () => {
    await run('admin', 'service', 'freeze', 'loc');
    let isAnswered = false;
    const listed = s3.listBuckets().then(() => (isAnswered = true));
    expect((await run('admin', 'info', 'loc')).code).toBe(0);
    expect(isAnswered).toBe(false);
    expect(await run('admin', 'service', 'unfreeze', 'loc')).toMatchObject({
      code: 0,
      stdout: 'Unfreeze command successfully sent to `loc`.\n',
    });
    await listed;
  });
});

describe('admin quarantine', () => {
  it('prompts before it deletes permanently', { tags: ['long'] }, async () => {
    expect(await run('admin', 'quarantine', 'list', 'loc')).toMatchObject({
      code: 0,
      stdout: 'The quarantine is empty.\n',
    });
    expect(await run('admin', 'quarantine', 'empty', 'loc')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Use --yes') as string,
    });
    expect(await run('admin', 'quarantine', 'empty', '--yes', 'loc')).toMatchObject({
      code: 0,
      stdout: 'Deleted 0 versions.\n',
    });
    expect(await run('admin', 'quarantine', 'restore', 'loc', 'nosuch')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('No quarantine entry with this ID exists') as string,
    });
  });
});

describe('dashboard', () => {
  it('suggests an alternative if there is no terminal', async () => {
    expect(await run('dashboard', 'loc')).toMatchObject({
      code: 1,
      stdout: '',
      stderr:
        'mts: <ERROR> The dashboard requires an interactive terminal. Use `mts cluster status loc --watch` instead.\n',
    });
  });
});
