/** `mirror --versions` and `mirror --rewind` on generated histories, which the AWS SDK writes and reads back. */
import type { S3 } from '@aws-sdk/client-s3';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';

import type { Address } from '../servers/replication-site.js';
import { sampled } from '../soak.js';
import { Random } from '../transfers/random.js';
import { Programs, sdkOf } from './programs.js';
import { asOtherService } from '../doubles/fake-server.js';

const KEYS = ['a', 'a1', 'd/b', 'd1/ü +b'];

async function makeBucket(s3: S3, Bucket: string, before?: () => Promise<unknown>): Promise<void> {
  await s3.createBucket({ Bucket });
  await before?.();
  await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
}

/** Few different contents, so that a history repeats them. */
async function change(s3: S3, Bucket: string, random: Random): Promise<void> {
  for (let count = 0; count < 12; count++) {
    const Key = random.pick(KEYS);
    if (random.chance(0.3)) await s3.deleteObject({ Bucket, Key });
    else
      await s3.putObject({
        Bucket,
        Key,
        Body: Buffer.from(random.pick(['x', 'y', ''])),
        Metadata: { n: String(random.between(0, 1)) },
      });
    await sleep(2);
  }
}

async function historyOf(s3: S3, Bucket: string) {
  const { Versions = [], DeleteMarkers = [] } = await s3.listObjectVersions({ Bucket });
  const all = await Promise.all(
    [...Versions, ...DeleteMarkers].map(async (entry) => {
      const { Key, VersionId, LastModified, IsLatest } = entry;
      const object = Versions.includes(entry) ? await s3.getObject({ Bucket, Key, VersionId }) : undefined;
      const content = object && `${await object.Body!.transformToString()} ${object.Metadata!['n']}`;
      return { key: Key!, id: VersionId, timeMs: LastModified!.getTime(), isLatest: IsLatest, content };
    }),
  );
  return all.sort((a, b) => a.key.localeCompare(b.key) || a.timeMs - b.timeMs);
}

const currentOf = async (s3: S3, bucket: string): Promise<string[]> =>
  (await historyOf(s3, bucket)).flatMap(({ key, isLatest, content }) =>
    isLatest && content ? `${key} ${content}` : [],
  );

/**
 * Starts a proxy that, depending on `kind`, makes the server look like another S3 service, denies setting version IDs,
 * or fails HEAD requests for versions. It also fails each write for which `fails` returns true.
 */
async function proxyTo(server: Address, kind: string, fails: () => boolean): Promise<Address> {
  const proxy = createServer((incoming, response) => {
    const { method, headers, url } = incoming;
    if (kind === 'fails HEAD' && method === 'HEAD' && url!.includes('versionId='))
      return void response.writeHead(500).end();
    const isDenied = kind === 'denies IDs' && 'x-minio-source-mtime' in headers;
    if (isDenied || (['PUT', 'DELETE'].includes(method!) && fails()))
      return void response
        .writeHead(isDenied ? 403 : 409)
        .end(`<Error><Code>${isDenied ? 'AccessDenied' : 'Refused'}</Code></Error>`);
    const forwarded = request(server.url + url, { method, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode!, kind === 'assigns IDs' ? asOtherService(answer.headers) : answer.headers);
      answer.pipe(response);
    });
    incoming.pipe(forwarded.on('error', () => response.destroy()));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  return { ...server, url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
}

export function testHistories(server: () => Address, seed: number): void {
  it.each(sampled(['keeps IDs', 'assigns IDs'], ['denies IDs']))(
    `mirror --versions resumes without duplicates on a target that %s (seed ${seed})`,
    async (kind) => {
      const [s3, random] = [sdkOf(server()), new Random(`${seed}/${kind}`)];
      const [from, to] = ['from', 'to'].map((side) => `${side}-${kind.slice(0, 4)}-${seed}`) as [string, string];
      let writesLeft = random.between(1, 6);
      using programs = new Programs({ a: server(), b: await proxyTo(server(), kind, () => writesLeft-- === 0) });
      const run = (line: string) => programs.run('mts', ...line.split(' '), '--versions', `a/${from}`, `b/${to}`);
      await makeBucket(s3, from, () => s3.putObject({ Bucket: from, Key: 'a', Body: 'null version' }));
      await makeBucket(s3, to);
      await change(s3, from, random);
      expect([(await run('mirror')).code, (await run('diff --exit-code')).code]).toEqual([1, 1]);
      await change(s3, from, random);
      const { code, stderr } = await run('mirror');
      expect([code, stderr.match(/version ID and time/g)?.length], stderr).toEqual([
        0,
        kind === 'keeps IDs' ? undefined : 1,
      ]);
      expect((await run('mirror --json')).objects).toMatchObject([{ total: 0 }]);
      const comparable = async (bucket: string): Promise<object[]> =>
        (await historyOf(s3, bucket)).map((each) => (kind === 'keeps IDs' ? each : { ...each, id: '', timeMs: 0 }));
      expect(await comparable(to)).toEqual(await comparable(from));
      expect(await run('diff --download')).toMatchObject({ code: 0, stdout: '' });
      if (kind !== 'keeps IDs') return;
      await s3.putObject({ Bucket: to, Key: 'a', Body: 'own' });
      expect((await run('mirror')).stderr).toContain('--overwrite');
      await run('mirror --overwrite');
      expect(await currentOf(s3, to)).toEqual(await currentOf(s3, from));
    },
  );

  it(`mirror --versions sends no delete marker if it cannot check that the target lacks it (seed ${seed})`, async () => {
    const [s3, from, to] = [sdkOf(server()), `from-head-${seed}`, `to-head-${seed}`];
    using programs = new Programs({ a: server(), b: await proxyTo(server(), 'fails HEAD', () => false) });
    for (const bucket of [from, to]) await makeBucket(s3, bucket);
    await s3.putObject({ Bucket: from, Key: 'a', Body: 'x' });
    await s3.deleteObject({ Bucket: from, Key: 'a' });
    const { code } = await programs.run('mts', 'mirror', '--versions', `a/${from}`, `b/${to}`);
    expect([code, await historyOf(s3, to)]).toMatchObject([1, [{ key: 'a' }]]);
  });

  it(`mirror --rewind restores the objects as they were at a given time, and rolls a bucket back without removing a version (seed ${seed})`, async () => {
    const [s3, random, Bucket] = [sdkOf(server()), new Random(`${seed}/rewind`), `rewind-${seed}`];
    using programs = new Programs({ a: server() });
    await makeBucket(s3, Bucket, () => s3.putObject({ Bucket, Key: 'null', Body: 'null version' }));
    await makeBucket(s3, `${Bucket}-copy`, () => s3.putObject({ Bucket: `${Bucket}-copy`, Key: 'later', Body: 'x' }));
    await change(s3, Bucket, random);
    const [expected, time] = [await currentOf(s3, Bucket), new Date().toISOString()];
    await sleep(5);
    for (const Key of ['null', 'later']) await s3.putObject({ Bucket, Key, Body: 'damaged' });
    await change(s3, Bucket, random);
    const ids = async (): Promise<unknown[]> => (await historyOf(s3, Bucket)).map(({ id, content }) => [id, content]);
    const before = await ids();
    await programs.ok(`mts mirror --rewind ${time} --overwrite --remove a/${Bucket} a/${Bucket}-copy`);
    await programs.ok(`mts mirror --rewind ${time} a/${Bucket} a/${Bucket}`);
    expect([await currentOf(s3, Bucket), await currentOf(s3, `${Bucket}-copy`)]).toEqual([expected, expected]);
    const after = await ids();
    expect(after).toEqual(expect.arrayContaining(before));
    await programs.ok(`mts mirror --rewind ${time} a/${Bucket} a/${Bucket}`);
    expect(await ids()).toEqual(after);
  });
}
