import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { request, type RawResponse } from '../support/clients/requester.js';
import { MINIO } from './servers.js';
import { WAIT_MS } from '../support/wait.js';

const send = ({ port }: ServerProcess, method: string, target: string, more = {}): Promise<RawResponse> =>
  request(port, { method, target, accessKey: ACCESS_KEY, secretKey: SECRET_KEY, timeMs: Date.now(), ...more });

it('MinIO serves a bucket to which mts added a website configuration, and mts still finds that configuration afterwards', async () => {
  using folder = temporaryFolder('website');
  const drives = [join(folder.toString(), 'd{1...4}')];
  await using mts = await ServerProcess.start(drives);
  await send(mts, 'PUT', '/site');
  await send(mts, 'PUT', '/site/old', { body: 'moved', headers: { 'x-amz-website-redirect-location': '/new' } });
  await mts.mts('anonymous', 'set', 'download', 'srv/site');
  await mts.mts('website', 'set', 'srv/site', '--error', '404.html');
  await mts.end();

  await using minio = await ServerProcess.start(drives, { MINIO_CI_CD: '1' }, { program: MINIO });
  // The bucket policy is stored in the same file as the website configuration, so this shows that MinIO reads it.
  await expect.poll(async () => (await fetch(`${minio.url}/site/old`)).text(), { timeout: WAIT_MS }).toBe('moved');
  await minio.end();

  await mts.start();
  expect((await send(mts, 'GET', '/site?website')).body).toContain('<Key>404.html</Key>');
});
