/** The contract of copies without --preserve: an object that the server has encrypted does not become plain text. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { putBucketDocument } from '../../../src/shared/client/bucket-documents.js';
import type { S3 } from '../../../src/shared/client/index.js';
import { runMts, type Ended } from '../clients/mts.js';
import { clientOf, hostOf } from '../clients/tiers.js';
import { temporaryFolder } from '../folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../servers/server-process.js';

const SSE = 'x-amz-server-side-encryption';
const CONTEXT = Buffer.from('{"team":"web"}').toString('base64');
const SOURCES = {
  plain: {},
  s3: { [SSE]: 'AES256' },
  kms: { [SSE]: 'aws:kms', [`${SSE}-aws-kms-key-id`]: 'key', [`${SSE}-context`]: CONTEXT },
} as const;
const KINDS = Object.keys(SOURCES) as (keyof typeof SOURCES)[];

/** @param program the server executable to run instead of mts */
export function testKeptEncryption(program?: string): void {
  const servers: ServerProcess[] = [];
  const aliases: Record<string, string> = {};
  let folder: ReturnType<typeof temporaryFolder>;
  let s3: S3;
  let count = 0;

  beforeAll(async () => {
    folder = temporaryFolder('kept-encryption');
    const kms = { MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}` };
    for (const name of ['a', 'nokms']) {
      const env = { MINIO_CI_CD: '1', MINIO_BROWSER: 'off', ...(name === 'a' && kms) };
      const server = await ServerProcess.start([join(String(folder), name)], env, { ...(program && { program }) });
      const address = { url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
      servers.push(server);
      aliases[`MC_HOST_${name}`] = hostOf(address);
      s3 ??= clientOf(address);
    }
    aliases['MC_HOST_twin'] = aliases['MC_HOST_a']!;
    aliases['MC_HOST_named'] = aliases['MC_HOST_a']!.replace('127.0.0.1', 'localhost');
  });
  afterAll(async () => {
    s3.transport.close();
    for (const server of servers) await server[Symbol.asyncDispose]();
    folder[Symbol.dispose]();
  });

  /** Creates the bucket `$` with an object of each kind under `in/`, and the empty bucket `$-to`. */
  async function scene(sizeBytes = 5): Promise<{ bucket: string; mts: (line: string) => Promise<Ended> }> {
    const bucket = `kept-${(count += 1)}`;
    for (const name of [bucket, `${bucket}-to`]) await s3.createBucket(name);
    for (const kind of KINDS) await s3.put(bucket, `in/${kind}`, randomBytes(sizeBytes), { headers: SOURCES[kind] });
    return { bucket, mts: (line) => runMts(line.replaceAll('$', bucket).split(' '), aliases) };
  }

  const encryptionsIn = (bucket: string, prefix: string): Promise<unknown[][]> =>
    Promise.all(
      KINDS.map(async (kind) => {
        const { headers } = await s3.head(bucket, prefix + kind);
        return [headers[SSE], headers[`${SSE}-aws-kms-key-id`], headers[`${SSE}-context`]];
      }),
    );
  const algorithmsIn = async (bucket: string, prefix: string): Promise<unknown[]> =>
    (await encryptionsIn(bucket, prefix)).map(([algorithm]) => algorithm);

  it.each([
    ['cp -r a/$/in/ a/$-to/', '-to', ''],
    ['mv -r a/$/in/ a/$/out/', '', 'out/'],
    ['cp -r --attr by=ada a/$/in/ a/$/out/', '', 'out/'],
    ['cp --attr by=ada a/$/in/plain a/$/in/s3 a/$/in/kms a/$/in/', '', 'in/'],
    ['mirror a/$/in a/$-to', '-to', ''],
    ['mv -r a/$/in/ twin/$-to/', '-to', ''],
    ['cp -r a/$/in/ named/$-to/', '-to', ''],
  ])('%s keeps the encryption, with its key and context', async (line, suffix, prefix) => {
    const { bucket, mts } = await scene();
    const before = await encryptionsIn(bucket, 'in/');
    expect(await mts(line)).toMatchObject({ code: 0, stderr: '' });
    expect(await encryptionsIn(bucket + suffix, prefix)).toEqual(before);
    expect(await algorithmsIn(bucket + suffix, prefix)).toEqual([undefined, 'AES256', 'aws:kms']);
  });

  it('a multipart upload to another alias of the server keeps the encryption', async () => {
    const { bucket, mts } = await scene(17 * 1024 * 1024);
    expect(await mts('cp -r a/$/in/ twin/$-to/')).toMatchObject({ code: 0, stderr: '' });
    expect(await encryptionsIn(`${bucket}-to`, '')).toEqual(await encryptionsIn(bucket, 'in/'));
  });

  it('a restored version keeps its encryption', async () => {
    const { bucket, mts } = await scene();
    await s3.setVersioning(bucket, 'Enabled');
    await s3.put(bucket, 'in/s3', Buffer.from('newer'));
    expect(await mts('cp --version-id null a/$/in/s3 a/$/in/s3')).toMatchObject({ code: 0 });
    expect(await algorithmsIn(bucket, 'in/')).toEqual([undefined, 'AES256', 'aws:kms']);
  });

  it("a copy gets the encryption that a flag or the target bucket's default names, instead of the source's", async () => {
    const { bucket, mts } = await scene();
    expect(await mts('cp -r --enc-kms a/$/flag=key a/$/in/ a/$/flag/')).toMatchObject({ code: 0 });
    expect(await algorithmsIn(bucket, 'flag/')).toEqual(['aws:kms', 'aws:kms', 'aws:kms']);
    expect(await mts('encrypt set sse-s3 a/$-to')).toMatchObject({ code: 0 });
    expect(await mts('cp -r a/$/in/ a/$-to/')).toMatchObject({ code: 0 });
    expect(await algorithmsIn(`${bucket}-to`, '')).toEqual(['AES256', 'AES256', 'AES256']);
  });

  it.each(['-r', '-r -a'])(
    "cp %s keeps the source's encryption context if the target bucket's default has the same key",
    async (flags) => {
      const { bucket, mts } = await scene();
      expect(await mts('encrypt set sse-kms key a/$-to')).toMatchObject({ code: 0 });
      expect(await mts(`cp ${flags} a/$/in/ a/$-to/`)).toMatchObject({ code: 0 });
      expect((await encryptionsIn(`${bucket}-to`, ''))[2]).toEqual((await encryptionsIn(bucket, 'in/'))[2]);
    },
  );

  it("a copy keeps the encryption even if the user may not read the bucket's default encryption", async () => {
    const { bucket } = await scene();
    const Statement = [
      { Effect: 'Allow', Principal: '*', Action: ['s3:ListBucket'], Resource: [`arn:aws:s3:::${bucket}`] },
      {
        Effect: 'Allow',
        Principal: '*',
        Action: ['s3:GetObject', 's3:PutObject'],
        Resource: [`arn:aws:s3:::${bucket}/*`],
      },
    ];
    await putBucketDocument(s3, bucket, 'policy', JSON.stringify({ Version: '2012-10-17', Statement }));
    const ended = await runMts(['cp', '-r', `guest/${bucket}/in/`, `guest/${bucket}/out/`], {
      MC_HOST_guest: s3.alias.url,
    });
    expect(ended).toMatchObject({ code: 0, stderr: '' });
    expect(await algorithmsIn(bucket, 'out/')).toEqual([undefined, 'AES256', 'aws:kms']);
  });

  it('a copy to another server without a KMS succeeds, and says that it is not encrypted', async () => {
    const { mts } = await scene();
    await mts('mb nokms/$');
    const { code, stderr } = await mts('cp -r a/$/in/ nokms/$/');
    expect([code, stderr]).toEqual([0, expect.stringContaining('does not keep the encryption')]);
    expect(await mts('diff --exit-code a/$/in nokms/$')).toMatchObject({ code: 0 });
  });

  it('a move to another server without a KMS leaves the encrypted objects where they are', async () => {
    const { bucket, mts } = await scene();
    await mts('mb nokms/$');
    const { code, stderr } = await mts('mv -r a/$/in/ nokms/$/');
    expect([code, stderr]).toEqual([1, expect.stringContaining('use `mts cp` and then `mts rm`')]);
    expect((await mts('find nokms/$')).stdout).toBe(`nokms/${bucket}/plain\n`);
    expect((await mts('find a/$')).stdout).toBe(`a/${bucket}/in/kms\na/${bucket}/in/s3\n`);
  });
}
