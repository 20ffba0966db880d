import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { LookupFunction } from 'node:net';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Client, CopyDestinationOptions, CopySourceOptions, type BucketItem } from 'minio';
import { expect } from 'vitest';

import { patterned } from '../../support/clients/tree.js';

const BUCKET = 'minio-js-session';
const KEYS = [
  'a/ü b+c%20d.txt',
  '写真/東京 🗼.jpg',
  'q?x=1&y=2#z',
  `quotes "double" 'single' <tag> & more`,
  '(*!~$@,;:=)[1]^`|',
];

/** One session of an application that uses minio-js. */
export async function minioJsSession(url: URL, accessKey: string, secretKey: string, ca: Buffer): Promise<void> {
  const useSSL = url.protocol === 'https:';
  // DNS does not know the host names of virtual-hosted buckets, so resolve them here.
  const lookup: LookupFunction = (_host, { all }, found) =>
    all ? found(null, [{ address: '127.0.0.1', family: 4 }]) : found(null, '127.0.0.1', 4);
  const agent = useSSL ? new https.Agent({ ca, lookup }) : new http.Agent();
  const client = new Client({
    endPoint: url.hostname,
    port: Number(url.port),
    useSSL,
    accessKey,
    secretKey,
    pathStyle: !useSSL,
    partSize: 5 * 1024 * 1024,
    transportAgent: agent,
  });
  const read = async (key: string, options = {}): Promise<Buffer> =>
    buffer(await client.getObject(BUCKET, key, options));
  await client.makeBucket(BUCKET);
  expect(await client.bucketExists(BUCKET)).toBe(true);

  for (const key of KEYS) {
    const body = Buffer.from(key);
    await client.putObject(BUCKET, key, body, body.length, { 'Content-Type': 'text/x-mts', Plain: 'a, b; c=d' });
    expect(await read(key)).toEqual(body);
    expect(await buffer(await client.getPartialObject(BUCKET, key, 2, 5))).toEqual(body.subarray(2, 7));
    expect((await client.statObject(BUCKET, key)).metaData).toMatchObject({
      'content-type': 'text/x-mts',
      plain: 'a, b; c=d',
    });
    await client.setObjectTagging(BUCKET, key, { team: 'a b+c' });
    expect(await client.getObjectTagging(BUCKET, key)).toEqual([{ Key: 'team', Value: 'a b+c' }]);
    await client.copyObject(
      new CopySourceOptions({ Bucket: BUCKET, Object: key }),
      new CopyDestinationOptions({ Bucket: BUCKET, Object: `copies/${key}` }),
    );
    expect(await read(`copies/${key}`)).toEqual(body);
  }
  await expect(client.statObject(BUCKET, 'nothing')).rejects.toMatchObject({ code: 'NotFound' });

  // Streams of known and of unknown length, in parts.
  const large = patterned(11 * 1024 * 1024, 1);
  for (const size of [large.length, undefined]) {
    const { etag } = await client.putObject(BUCKET, `stream ${size}`, Readable.from(pieces(large)), size);
    expect(etag).toMatch(/-\d$/);
    expect(large.equals(await read(`stream ${size}`))).toBe(true);
  }

  for (let number = 0; number < 12; number++) await client.putObject(BUCKET, `list/${number % 3}/ü ${number}`, '');
  const list = <Item = BucketItem>(stream: Readable): Promise<Item[]> => stream.toArray() as Promise<Item[]>;
  expect(await list(client.listObjects(BUCKET, 'list/', true))).toHaveLength(12);
  expect(await list(client.listObjectsV2(BUCKET, 'list/', true))).toHaveLength(12);
  expect(await list(client.listObjectsV2(BUCKET, 'list/'))).toMatchObject(
    [0, 1, 2].map((n) => ({ prefix: `list/${n}/` })),
  );

  await client.setBucketVersioning(BUCKET, { Status: 'Enabled' });
  const { versionId } = await client.putObject(BUCKET, 'v', 'one');
  await client.putObject(BUCKET, 'v', 'two');
  await client.removeObject(BUCKET, 'v');
  expect((await read('v', { versionId })).toString()).toBe('one');

  // Presigned URLs.
  const [put, get] = [
    await client.presignedPutObject(BUCKET, KEYS[0]!, 60),
    await client.presignedGetObject(BUCKET, KEYS[0]!, 60),
  ];
  expect(await ask(put, { method: 'PUT', agent }, 'by link')).toBe('200 ');
  expect(await ask(get, { agent })).toBe('200 by link');

  // Bucket notifications.
  const listener = client.listenBucketNotification(BUCKET, 'ü', '', ['s3:ObjectCreated:*', 's3:ObjectRemoved:*']);
  const heard = new Promise((resolve) => listener.once('notification', resolve));
  const writes: Promise<unknown>[] = [];
  const writer = setInterval(() => void writes.push(client.putObject(BUCKET, 'ü heard', '')), 200);
  expect(await heard).toMatchObject({ eventName: 's3:ObjectCreated:Put', s3: { object: { key: 'ü heard' } } });
  clearInterval(writer);
  listener.stop();
  await Promise.all(writes);

  // The library's types omit the versions that it lists.
  const everything = client.listObjects(BUCKET, '', true, { IncludeVersion: true });
  await client.removeObjects(BUCKET, await list<{ name: string; versionId: string }>(everything));
  await client.removeBucket(BUCKET);
  agent.destroy();
}

async function ask(url: string, options: https.RequestOptions, body = ''): Promise<string> {
  const request = (url.startsWith('https') ? https : http).request(url, options).end(body);
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  return `${response.statusCode} ${(await buffer(response)).toString()}`;
}

/** Yields the bytes in chunks, as files and sockets do. */
function* pieces(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += 65_536) yield bytes.subarray(at, at + 65_536);
}
