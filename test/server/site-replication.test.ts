/** Drives of one site of a replicated deployment: the server warns that identities no longer follow the other sites. */
import { execFile } from 'node:child_process';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

import { decodePeerSites, SITE_REPLICATION_PATH, SYSTEM_VOLUME } from '../../src/format/index.js';
import { localCluster } from '../../src/offline/index.js';
import { putObject } from '../../src/store/write/put.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess, temporaryFolder } from '../e2e/server-process.js';
import { body, judgeByMd5, Life } from '../store/life.js';

const state = (peers: object | null): Buffer => Buffer.from(JSON.stringify({ version: 1, srState: { peers } }));

it('names the other sites, and none where this site is alone', () => {
  const peers = { own: { name: 'here' }, other: { name: 'there' } };
  expect(decodePeerSites(state(peers), 'own')).toEqual(['there']);
  expect(decodePeerSites(state({ own: peers.own }), 'own')).toBeUndefined();
  expect(decodePeerSites(state(null), 'own')).toBeUndefined();
  expect(decodePeerSites(Buffer.from('{'), 'own')).toEqual([]);
});

it('warns at startup and in cluster status', async () => {
  using folder = temporaryFolder('site');
  const drive = join(folder.toString(), 'drive');
  await using server = await ServerProcess.start([drive], { MINIO_CI_CD: '1' });
  const status = async (): Promise<string> => {
    const env = { ...process.env, MC_HOST_srv: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
    const { stdout } = await promisify(execFile)(process.execPath, [MTS, 'cluster', 'status', 'srv'], { env });
    return stdout.replaceAll('\n', ' ');
  };
  expect(await status()).not.toContain('site replication');
  await server.end();

  await using life = await Life.begin(1);
  const options = { versioning: 'unversioned', metaUser: new Map(), judge: judgeByMd5 } as const;
  await putObject(life.context, SYSTEM_VOLUME, SITE_REPLICATION_PATH, body(state({ id: { name: 'berlin' } })), options);
  await life.idle();
  const stored = join(SYSTEM_VOLUME, SITE_REPLICATION_PATH);
  await cp(join(life.paths[0]!, stored), join(drive, stored), { recursive: true });
  expect((await localCluster([drive])).warnings).toEqual([expect.stringContaining('identity changes from peer sites')]);

  await server.start();
  await expect.poll(() => server.output, { timeout: 30_000 }).toMatch(/identity changes from peer sites.*berlin/);
  expect(await status()).toContain('identity changes from peer sites ("berlin") do not arrive');
});
