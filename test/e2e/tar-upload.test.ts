// @module-tag long
/** An uploaded tar archive is staged on the drives, and is extracted only after all of it has arrived. */
import { hash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { md5, request, sign, type RequestSpec } from '../support/clients/requester.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess, stagedOn } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';

const EXTRACT = { 'x-amz-meta-snowball-auto-extract': 'true' };
let folder: string & Disposable;
let server: ServerProcess;

beforeAll(async () => {
  folder = temporaryFolder('tar');
  server = await ServerProcess.start([1, 2, 3, 4].map((number) => join(String(folder), `d${number}`)));
});
afterAll(async () => {
  await server.end();
  folder[Symbol.dispose]();
});

function specOf(method: string, target: string, more?: Partial<RequestSpec>): RequestSpec {
  return { method, target, accessKey: ACCESS_KEY, secretKey: SECRET_KEY, timeMs: Date.now(), ...more };
}
const send = (...args: Parameters<typeof specOf>) => request(server.port, specOf(...args));

function archiveOf(files: readonly (readonly [string, Buffer])[]): Promise<Buffer> {
  const archive = pack();
  for (const [name, content] of files) archive.entry({ name }, content);
  archive.finalize();
  return buffer(archive);
}

async function etagsIn(bucket: string): Promise<Map<string, string>> {
  const { status, body } = await send('GET', `/${bucket}`);
  expect(status).toBe(200);
  return new Map([...body.matchAll(/<Key>(.*?)<.*?<ETag>.*?([0-9a-f]{32})/g)].map(([, key, etag]) => [key!, etag!]));
}

const spooledFiles = (): Buffer[] =>
  server.drives
    .flatMap((drive) => readdirSync(join(drive, '.minio.sys/tmp'), { recursive: true, withFileTypes: true }))
    .filter(({ name }) => name === 'part.1')
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name)));

it(
  'the server extracts a large uploaded tar archive, keeps the last entry of each name, and leaves no temporary copy of the archive',
  { tags: ['soak'] },
  async () => {
    const sizeOf = (index: number): number => (index % 199 === 0 ? 12_000_000 : [100_000, 0, 3000][index % 3]!);
    const files = Array.from(
      { length: scaled(200, 1000) },
      (_, index) => [`${index >> 1}`, randomBytes(sizeOf(index))] as const,
    );
    const body = gzipSync(await archiveOf(files), { level: 0 });
    await send('PUT', '/large');
    expect((await send('PUT', '/large/a.tar', { headers: EXTRACT, body })).status).toBe(200);
    expect(await etagsIn('large')).toEqual(new Map(files.map(([name, content]) => [name, hash('md5', content)])));
    await expect.poll(() => stagedOn(server.drives)).toEqual([]);
  },
);

const TEXTS = [
  ['first', Buffer.from('a')],
  ['second', Buffer.alloc(30_000_000, 'confidential')],
] as const;

it('a tar upload stores no file of an archive that does not match its checksum', async () => {
  await send('PUT', '/damaged');
  const headers = { ...EXTRACT, 'content-md5': md5('other') };
  expect((await send('PUT', '/damaged/a.tar', { headers, body: await archiveOf(TEXTS) })).code).toBe('BadDigest');
  expect(await etagsIn('damaged')).toEqual(new Map());
  await expect.poll(() => stagedOn(server.drives)).toEqual([]);
});

it.each(['client', 'server'])(
  'a partly uploaded tar archive is stored encrypted, and leaves no object or temporary file if the %s dies',
  async (side) => {
    await send('PUT', `/${side}`);
    const body = await archiveOf(TEXTS);
    const spec = specOf('PUT', `/${side}/a.tar`, { body, headers: { ...EXTRACT, 'content-length': `${body.length}` } });
    const upload = httpRequest(server.url + spec.target, { method: 'PUT', headers: sign(spec).headers });
    upload.on('error', () => undefined).write(body.subarray(0, -1));
    await expect.poll(() => spooledFiles().filter(({ length }) => length > 1_000_000).length).toBe(4);
    expect(spooledFiles().some((bytes) => bytes.includes('confidential'))).toBe(false);
    if (side === 'server') await server.end('SIGKILL').then(() => server.start());
    upload.destroy();
    await expect.poll(() => stagedOn(server.drives)).toEqual([]);
    expect(await etagsIn(side)).toEqual(new Map());
  },
);
