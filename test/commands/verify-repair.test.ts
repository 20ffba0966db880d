// @module-tag long
/** What `replicate verify --repair` leaves alone on the target. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

import { silentLog } from '../../src/shared/base/index.js';
import { tagsOfHead, type S3 } from '../../src/shared/client/index.js';
import { CAUSES } from '../../src/shared/client/verify/causes.js';
import { compareBuckets, s3Repairs, s3Side, type Difference } from '../../src/shared/client/verify/index.js';
import { updateVersion } from '../../src/shared/client/versions/update-version.js';
import { openServer, type OpenServer } from '../../src/server/main/server.js';
import { clientOf } from '../support/clients/tiers.js';
import { temporaryFolder } from '../support/folders.js';
import { asOtherService } from '../support/doubles/fake-server.js';

const KEYS = { accessKey: 'operator', secretKey: 'operator-secret' };
const folder = temporaryFolder('verify-repair');
const { signal } = new AbortController();
let server: OpenServer;
let s3: S3;

beforeAll(async () => {
  const options = { address: '127.0.0.1:0', ...KEYS, environment: {}, log: silentLog, allowRootDrive: true };
  server = await openServer({ ...options, drives: [`${folder.toString()}/drive`] });
  s3 = clientOf({ url: `http://127.0.0.1:${server.port}`, ...KEYS });
  await createVersioned('deleted');
  await s3.put('deleted', 'report', Buffer.from('old'));
  await s3.delete('deleted', 'report');
});

afterAll(async () => {
  s3.transport.close();
  await server.close(5000);
  folder[Symbol.dispose]();
});

async function createVersioned(...buckets: readonly string[]): Promise<void> {
  for (const bucket of buckets) await s3.createBucket(bucket).then(() => s3.setVersioning(bucket, 'Enabled'));
}

async function repair(from: string, to: string, target = s3, mode: true | 'dry-run' = true): Promise<Difference[]> {
  const options = { prefix: '', withBytes: false, signal, repair: mode };
  const sides = { source: s3Side(s3, from, options), target: s3Side(target, to, options) };
  const route = { from: { s3, bucket: from }, to: { s3: target, bucket: to }, isJoined: false, signal };
  const lines: Difference[] = [];
  for await (const line of compareBuckets({
    ...sides,
    ...options,
    isMirrored: () => false,
    planRepair: s3Repairs(route),
  }))
    if ('key' in line) lines.push(line);
  return lines;
}

/** Puts the server behind a proxy that hides its admin API, and presents it either as mts or as another S3 service. */
async function proxied(isMts: boolean): Promise<{ readonly client: S3; readonly writes: string[] }> {
  const writes: string[] = [];
  const proxy = createServer((incoming, response) => {
    const { method = '', url: path = '', headers } = incoming;
    if (method !== 'GET' && method !== 'HEAD') writes.push(method);
    if (path.startsWith('/minio/')) return void response.writeHead(404).end();
    const forwarded = request({ host: '127.0.0.1', port: server.port, method, path, headers }, (upstream) =>
      upstream.pipe(
        response.writeHead(
          upstream.statusCode!,
          isMts ? { ...upstream.headers, server: 'nginx' } : asOtherService(upstream.headers),
        ),
      ),
    );
    incoming.pipe(forwarded);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const client = clientOf({ url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, ...KEYS });
  onTestFinished(() => {
    client.transport.close();
    proxy.close();
  });
  return { client, writes };
}

const refused = (remedy: RegExp): object => ({ queued: false, remedy: expect.stringMatching(remedy) as string });

it('replicate verify --repair refuses a version whose ID comes from another S3 service, and suggests mirror --versions', async () => {
  const side = { s3, bucket: 'deleted' };
  const plan = s3Repairs({ from: side, to: side, isJoined: false, signal });
  const own = { versionId: '3HL4kqtJlcpXroDTDmJ.rmSpXd3dIbrHY', isDeleteMarker: false };
  await expect(plan(CAUSES.missing as never, { key: 'report', own } as never)).rejects.toThrow('mts mirror --versions');
});

it('replicate verify --repair writes nothing to another S3 service', async () => {
  const { client, writes } = await proxied(false);
  await createVersioned('foreign');
  expect(await repair('deleted', 'foreign', client)).toMatchObject([refused(/mts mirror/), refused(/mts mirror/)]);
  expect(await repair('deleted', 'foreign', client, 'dry-run')).toMatchObject([
    { repairable: false },
    { repairable: false },
  ]);
  expect(writes).toEqual([]);
});

it('replicate verify --repair writes nothing until the target has versioning enabled for the key, also behind a reverse proxy', async () => {
  const { client, writes } = await proxied(true);
  const expectRefusal = async (): Promise<void> => {
    expect(await repair('deleted', 'plain', client)).toMatchObject([refused(/versioning/), refused(/versioning/)]);
    expect(writes).toEqual([]);
  };
  await s3.createBucket('plain').then(expectRefusal);
  await s3.setVersioning('plain', 'Suspended').then(expectRefusal);
  await s3.setVersioning('plain', 'Enabled', { excludedPrefixes: ['rep'], excludesFolders: false }).then(expectRefusal);
  await s3.setVersioning('plain', 'Enabled');
  expect(await repair('deleted', 'plain', client)).toMatchObject([{ queued: true }, { queued: true }]);
  expect(await repair('deleted', 'plain', client)).toEqual([]);
});

it('replicate verify --repair copies tags only from the side that changed them last, and refuses the other direction', async () => {
  const key = 'a[1]';
  const tag = (bucket: string, tags: string): Promise<void> =>
    updateVersion({ s3, bucket, key, versionId, signal }, { tags });
  const tagsOf = async (bucket: string): Promise<string> => tagsOfHead(s3, bucket, await s3.head(bucket, key));
  await createVersioned('original', 'first', 'second');
  const { versionId = '' } = await s3.put('original', key, Buffer.from('a'));
  for (const copy of ['first', 'second']) await repair('original', copy);
  for (const [later, earlier, tags] of [
    ['original', 'first', 'state=draft'],
    ['second', 'first', 'state=final'],
    ['first', 'second', ''],
  ] as const) {
    await tag(later, tags);
    expect(await repair(earlier, later)).toMatchObject([refused(/mts tag set/)]);
    expect(await repair(later, earlier)).toMatchObject([{ queued: true }]);
    expect([await tagsOf(later), await tagsOf(earlier)]).toEqual([tags, tags]);
  }
});
