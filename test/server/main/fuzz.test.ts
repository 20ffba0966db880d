// @module-tag long
/**
 * Seeded mutations of every kind of document that clients send, against a real server: each is accepted or refused, and
 * none gets a 500, ends the server or hangs. test/server/s3/fuzz and test/shared/format/fuzz cover signatures and the files on drives.
 */
import { createHmac } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { describe, expect, it } from 'vitest';

import { UsageError } from '../../../src/shared/base/index.js';
import { lifecycleFromJson } from '../../../src/shared/bucket/index.js';
import { readConfigJson } from '../../../src/shared/config/index.js';
import { checkPolicy } from '../../../src/server/s3/form/policy.js';
import { S3Error } from '../../../src/server/s3/errors.js';
import { SchemaError, writeZip } from '../../../src/shared/encoding/index.js';
import { generator, mutate, mutateText } from '../../support/fuzzing.js';
import { md5, rawRequest, request } from '../../support/clients/requester.js';
import { AccessServer, policyOf, ROOT } from '../../support/servers/access-fixture.js';

type Random = () => number;

const STATEMENT = {
  Effect: 'Allow',
  Action: ['s3:PutObject'],
  Resource: ['arn:aws:s3:::bkt/*'],
  Condition: { NotIpAddress: { 'aws:SourceIp': ['192.0.2.0/24'] } },
};
const BUCKET_POLICY = JSON.stringify(policyOf({ ...STATEMENT, Principal: { AWS: ['*'] } }));
const LIFECYCLE =
  '<LifecycleConfiguration><Rule><ID>r</ID><Status>Disabled</Status><Filter><And><Prefix>a</Prefix><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter><Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>';
const TAGGING = '<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>';

/** Method, target and a valid body. */
const S3_DOCUMENTS = [
  ['PUT', '/bkt?policy', BUCKET_POLICY],
  ['PUT', '/bkt?lifecycle', LIFECYCLE],
  ['PUT', '/bkt?tagging', TAGGING],
  ['PUT', '/bkt?cors', '<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod><MaxAgeSeconds>1</MaxAgeSeconds></CORSRule></CORSConfiguration>'],
  ['PUT', '/bkt?versioning', '<VersioningConfiguration><Status>Enabled</Status><ExcludedPrefixes><Prefix>a</Prefix></ExcludedPrefixes></VersioningConfiguration>'],
  ['PUT', '/locked?object-lock', '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'],
  ['PUT', '/locked/key?retention', '<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>9999-01-01T00:00:00Z</RetainUntilDate></Retention>'],
  ['POST', '/bkt?delete', '<Delete><Quiet>true</Quiet><Object><Key>a</Key><VersionId>null</VersionId><Size>1</Size><LastModifiedTime>2030-01-01T00:00:00Z</LastModifiedTime></Object></Delete>'],
] as const; // prettier-ignore

const ADMIN_DOCUMENTS = [
  ['PUT', 'add-canned-policy?name=fuzzed', JSON.stringify(policyOf(STATEMENT))],
  ['PUT', 'set-bucket-quota?bucket=bkt', '{"quota":1000000000,"size":0,"quotatype":"hard"}'],
  ['PUT', 'set-config-kv', 'compression enable=off extensions=".txt,.log" mime_types="text/*"\nscanner speed=slow'],
] as const;

const FORM_POLICY = Buffer.from(
  JSON.stringify({
    expiration: '9999-01-01T00:00:00Z',
    conditions: ['bucket', 'key', 'tagging', 'x-amz-meta-a'].map((name) => ['starts-with', `$${name}`, '']),
  }),
).toString('base64');
const FORM = Object.entries({
  key: 'formed',
  tagging: TAGGING,
  'x-amz-meta-a': '1',
  AWSAccessKeyId: ROOT.accessKey,
  policy: FORM_POLICY,
  signature: createHmac('sha1', ROOT.secretKey).update(FORM_POLICY).digest('base64'),
  file: 'data',
})
  .map(([name, value]) => `--B\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`)
  .join('')
  .concat('--B--\r\n');

async function tarSample(): Promise<Buffer> {
  const archive = pack();
  const pax = { 'minio.metadata.X-Amz-Meta-A': 'b', 'minio.metadata.X-Amz-Tagging': 'k=v', size: '4' };
  archive.entry({ name: 'a/b', mtime: new Date(0), ...{ pax } }, 'data');
  archive.finalize();
  return (await buffer(archive)).subarray(0, 2048);
}

/** Changes bytes of the headers and PAX records, and corrects the checksums so that the reader goes on. */
function mutateTar(original: Buffer, random: Random): Buffer {
  if (random() < 0.3) return mutate(random() < 0.5 ? original : gzipSync(original), random, ['\0']);
  const bytes = Buffer.from(original);
  const [start = 0, length = 0] = [[512, 90], [124, 12], [1024, 4], [1024 + 124, 33]][Math.floor(random() * 4)] ?? []; // prettier-ignore
  const characters = '0179-./ =\nxgLS\0\x80\xff';
  bytes[start + Math.floor(random() * length)] = characters.charCodeAt(Math.floor(random() * characters.length));
  for (const at of [0, 1024]) {
    const sum = bytes
      .fill(' ', at + 148, at + 156)
      .subarray(at, at + 512)
      .reduce((a, b) => a + b, 0);
    bytes.write(`${sum.toString(8).padStart(6, '0')}\0`, at + 148);
  }
  return bytes;
}

/** Changes one byte, mostly in the central directory. */
function mutateZip(original: Buffer, random: Random): Buffer {
  if (random() < 0.3) return mutate(original, random, ['PK\x01\x02', 'PK\x05\x06', 'PK\x06\x07']);
  const bytes = Buffer.from(original);
  bytes[bytes.length - 1 - Math.floor(random() * 90)] = [0, 1, 8, 0x7f, 0xff][Math.floor(random() * 5)] ?? 0;
  return bytes;
}

for (const { rounds, tags } of [
  { rounds: 20, tags: [] },
  { rounds: 400, tags: ['soak'] },
])
  describe(
    `the server neither crashes, hangs nor returns 500 when it gets ${rounds} randomly corrupted inputs`,
    { tags },
    () => {
      /** The unchanged sample must be accepted, or the mutations would test nothing. */
      async function fuzz<T extends string | Buffer>(
        sample: T,
        change: (sample: T, random: Random) => Buffer,
        send: (body: Buffer) => Promise<number>,
      ): Promise<void> {
        expect(await send(Buffer.from(sample)), sample.toString()).toBeLessThan(300);
        const random = generator(rounds);
        for (let round = 0; round < rounds; round++) {
          const body = change(sample, random);
          const status = await send(body);
          expect(status < 500 || status === 501, `${status} for ${body.toString('latin1', 0, 2000)}`).toBe(true);
        }
      }

      async function start() {
        const server = await AccessServer.start();
        const send = async (method: string, target: string, body: Buffer, more = {}): Promise<number> => {
          const headers = { 'content-md5': md5(body), ...more };
          return (await request(server.port, { method, target, body, headers, ...ROOT, timeMs: Date.now() })).status;
        };
        await send('PUT', '/bkt', Buffer.alloc(0));
        return { server, send };
      }

      it('as policies and XML documents', async () => {
        const { send } = await start();
        await send('PUT', '/locked', Buffer.alloc(0), { 'x-amz-bucket-object-lock-enabled': 'true' });
        await send('PUT', '/locked/key', Buffer.from('x'));
        for (const [method, target, sample] of S3_DOCUMENTS)
          await fuzz<string>(sample, mutateText, (body) => send(method, target, body));
      });

      it('as admin documents and settings', async () => {
        const { server } = await start();
        for (const [method, path, sample] of ADMIN_DOCUMENTS)
          await fuzz<string>(sample, mutateText, async (body) => {
            const response = await server.admin(method, path, body.toString());
            await response.arrayBuffer();
            return response.status;
          });
      });

      it('as the multipart body of a POST form upload', async () => {
        const { server } = await start();
        await fuzz<string>(FORM, mutateText, async (body) => {
          const type = 'multipart/form-data; boundary=B';
          const headers = { host: '127.0.0.1', 'content-type': type, 'content-length': String(body.length) };
          return (await rawRequest(server.port, { method: 'POST', target: '/bkt', headers, body })).status;
        });
      });

      it('as tar archives to extract', async () => {
        const { send } = await start();
        const extract = { 'x-amz-meta-snowball-auto-extract': 'true' };
        await fuzz(await tarSample(), mutateTar, (body) => send('PUT', '/bkt/files.tar', body, extract));
      });

      it('as zip archives', async () => {
        const { send } = await start();
        const zip = writeZip([{ name: 'bkt/lifecycle.xml', bytes: Buffer.from(LIFECYCLE) }]);
        await fuzz(zip, mutateZip, (body) => send('PUT', '/minio/admin/v3/import-bucket-metadata?bucket=', body));
        await fuzz(zip, mutateZip, async (body) => {
          await send('PUT', '/bkt/a.zip', body);
          return send('HEAD', '/bkt/a.zip/bkt/lifecycle.xml', Buffer.alloc(0), { 'x-minio-extract': 'true' });
        });
      });

      it.each<[string, string, (text: string) => unknown]>([
        [
          'form policies',
          '{"expiration":"2030-01-01T00:00:00Z","conditions":[{"key":"a"},["eq","$key","a"],["content-length-range",1,2]]}',
          (text) => checkPolicy(Buffer.from(text).toString('base64'), new Map([['key', 'a']]), 0),
        ],
        [
          'lifecycle rules in JSON',
          '{"Rules":[{"Status":"Enabled","Filter":{"And":{"Prefix":"a","Tags":[{"Key":"k"}]}},"Expiration":{"Date":"2030-01-01"}}]}',
          lifecycleFromJson,
        ],
        [
          'config.json',
          '{"version":"33","region":"eu","credential":{"accessKey":"a","secretKey":"b"},"storageclass":{"standard":"EC:2"},"compress":{"enabled":true,"extensions":[".txt"]},"notify":{"webhook":{"1":{"enable":true,"endpoint":"http://127.0.0.1:1"}}}}',
          (text) => readConfigJson(text, 'config.json'),
        ],
      ])('to its parser of %s', async (_, sample, parse) => {
        for (let seed = 0; seed < 10; seed++) {
          const random = generator(seed);
          await fuzz(
            sample,
            (text) => mutateText(text, random),
            (body) => {
              try {
                parse(body.toString());
                return Promise.resolve(200);
              } catch (error) {
                if (![S3Error, SchemaError, UsageError].some((type) => error instanceof type)) throw error;
                return Promise.resolve(400);
              }
            },
          );
        }
      });
    },
  );
