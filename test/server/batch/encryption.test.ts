/** A replicate job never reports an unencrypted copy of an object that its owner chose to encrypt as a success. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';

import { BatchCalls } from '../../../src/shared/client/batch/index.js';
import type { BatchStatus, S3 } from '../../../src/shared/client/index.js';
import { clientOf, versionsIn } from '../../support/clients/tiers.js';
import { AccessServer, ROOT } from '../../support/servers/access-fixture.js';

const SSE = 'x-amz-server-side-encryption';
const KMS = { MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 1).toString('base64')}` };
/** The objects of a source, by key. */
const ALGORITHMS: Record<string, string | undefined> = { kms: 'aws:kms', plain: undefined, s3: 'AES256' };

async function open(environment: Record<string, string>): Promise<S3> {
  const { url } = await AccessServer.start(environment);
  const s3 = clientOf({ url, ...ROOT });
  onTestFinished(() => s3.transport.close());
  await s3.createBucket('data');
  return s3;
}

async function openSource(): Promise<S3> {
  const s3 = await open(KMS);
  for (const [key, algorithm] of Object.entries(ALGORITHMS))
    await s3.put('data', key, Buffer.from('x'), { headers: algorithm === undefined ? {} : { [SSE]: algorithm } });
  return s3;
}

/** A service with an object of one byte under each key of `objects`. It ignores requests for encryption. */
async function openService(name: string, objects: typeof ALGORITHMS): Promise<string> {
  const etag = '"9dd4e461268c8034f5c8564e155c67a6"';
  const entryOf = (key: string): string =>
    `<Contents><Key>${key}</Key><Size>1</Size><ETag>${etag}</ETag><LastModified>2025-01-01T00:00:00Z</LastModified></Contents>`;
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://service');
    const key = pathname.split('/')[2] ?? '';
    request.resume();
    response.setHeader('server', name);
    if (searchParams.has('location')) return response.end('<LocationConstraint/>');
    if (searchParams.has('tagging')) return response.end('<Tagging><TagSet/></Tagging>');
    if (key === '')
      return response.end(`<ListBucketResult>${Object.keys(objects).map(entryOf).join('')}</ListBucketResult>`);
    if (request.method === 'PUT') objects[key] = undefined;
    if (!(key in objects)) return response.writeHead(404).end();
    if (objects[key] !== undefined) response.setHeader(SSE, objects[key]);
    return response
      .writeHead(200, { etag, 'content-length': 1, 'last-modified': 'Wed, 01 Jan 2025 00:00:00 GMT' })
      .end('x');
  });
  onTestFinished(() => server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function replicate(s3: S3, direction: 'pull' | 'push', type: string, endpoint: string): Promise<BatchStatus> {
  const local = { type: 'minio', bucket: 'data' };
  const remote = { type, bucket: 'data', endpoint, credentials: ROOT };
  const [source, target] = direction === 'pull' ? [remote, local] : [local, remote];
  const calls = new BatchCalls(s3);
  const { id } = await calls.start(JSON.stringify({ replicate: { apiVersion: 'v1', source, target } }));
  await expect.poll(async () => (await calls.status(id)).state).toMatch(/completed|failed/);
  return calls.status(id);
}

async function algorithmsIn(s3: S3): Promise<Record<string, unknown>> {
  const heads = await Promise.all((await versionsIn(s3, 'data')).map(({ key }) => s3.head('data', key)));
  return Object.fromEntries(heads.map(({ key, headers }) => [key, headers[SSE]]));
}

const JOBS = (['pull', 'push'] as const).flatMap((direction) => ['s3', 'minio'].map((type) => ({ direction, type })));

it.each(JOBS)(
  'a $direction job for a service of type $type keeps objects encrypted, or fails if there is no KMS',
  async ({ direction, type }) => {
    const source = await openSource();
    for (const hasKms of [false, true]) {
      const target = await open(hasKms ? KMS : {});
      const [here, there] = direction === 'pull' ? [target, source] : [source, target];
      const { state } = await replicate(here, direction, type, there.alias.url);
      expect(await algorithmsIn(target)).toStrictEqual(hasKms ? ALGORITHMS : { plain: undefined });
      expect(state).toBe(hasKms ? 'completed' : 'failed');
    }
  },
);

it('a batch job that pulls into a server without a KMS copies the objects that Amazon S3 encrypts by default, but not SSE-KMS objects', async () => {
  const target = await open({});
  const source = await openService('AmazonS3', { ...ALGORITHMS, dual: 'aws:kms:dsse' });
  const status = await replicate(target, 'pull', 's3', source);
  expect(await algorithmsIn(target)).toStrictEqual({ plain: undefined, s3: undefined });
  expect(status.state).toBe('failed');
  expect(JSON.stringify(status)).toContain('MINIO_KMS_SECRET_KEY');
});

it('a batch job that pushes encrypted objects fails if the target stores them unencrypted', async () => {
  const status = await replicate(await openSource(), 'push', 's3', await openService('Other', {}));
  expect(status.state).toBe('failed');
  expect(JSON.stringify(status).match(/stored it unencrypted/g)).not.toBeNull();
});
