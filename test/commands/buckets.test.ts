// @module-tag long
/** Tests the commands for bucket settings, tags and undo against a server in this process. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { S3 } from '../../src/shared/client/s3.js';
import { openAdmin, type AdminFixture } from '../support/servers/admin-server.js';
import { temporaryFolder } from '../support/folders.js';
import { runMts, type Ended } from '../support/clients/mts.js';

const folder = temporaryFolder('buckets');
let admin: AdminFixture;
let root: S3;

beforeAll(async () => {
  admin = await openAdmin(1);
  const { url, accessKey, secretKey } = admin.server;
  root = new S3({ name: 'loc', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  await root.createBucket('site');
});
afterAll(async () => {
  root.transport.close();
  await admin.close();
  folder[Symbol.dispose]();
});

const run = (...words: string[]): Promise<Ended> =>
  runMts(words, {
    MC_HOST_loc: admin.server.url.replace('://', `://${admin.server.accessKey}:${admin.server.secretKey}@`),
  });

it('enforces a bucket quota until it is cleared', async () => {
  const put = (): Promise<unknown> => root.put('site', 'a', Buffer.from('hello'));
  expect(await run('quota', 'set', 'loc/site', '--size', '4')).toMatchObject({
    code: 0,
    stdout: 'Successfully set bucket quota of 4 B on `site`\n',
  });
  expect((await run('quota', 'info', '--json', 'loc/site')).objects).toEqual([
    { status: 'success', bucket: 'site', quota: 4, type: 'hard' },
  ]);
  await expect(put()).rejects.toMatchObject({ code: 'XMinioAdminBucketQuotaExceeded' });
  expect((await run('quota', 'clear', '--json', 'loc/site')).objects).toEqual([{ status: 'success', bucket: 'site' }]);
  await put();
});

it('sets, shows and removes CORS rules', async () => {
  const file = join(folder.toString(), 'cors.xml');
  const rule = '<CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>';
  writeFileSync(file, `<CORSConfiguration>${rule}</CORSConfiguration>`);
  expect(await run('cors', 'set', 'loc/site', file)).toMatchObject({ code: 0 });
  expect((await run('cors', 'get', 'loc/site')).stdout).toContain(rule);
  expect(await run('cors', 'remove', 'loc/site')).toMatchObject({ code: 0 });
  expect((await run('cors', 'get', '--json', 'loc/site')).objects).toEqual([{ status: 'not found' }]);
});

it('the tag commands change only the named bucket, object or directory, and not a sibling with a longer name', async () => {
  for (const key of ['live-1/a', 'live-1/b', 'live-10/a']) await root.put('site', key, Buffer.from('x'));
  expect(await run('tag', 'set', '-r', 'loc/site/live-1', 'kind=old&by=me%20too')).toMatchObject({ code: 0 });
  expect(await root.tagsOf('site', 'live-1/b')).toEqual({ kind: 'old', by: 'me too' });
  const { url } = admin.server;
  expect((await run('tag', 'list', '-r', 'loc/site/live-1/a')).stdout).toBe(
    `Name : ${url}/site/live-1/a\nby   : me too\nkind : old\n`,
  );
  expect(await root.tagsOf('site', 'live-10/a')).toEqual({});
  expect((await run('tag', 'remove', '--json', 'loc/site/live-1/a')).objects).toEqual([
    { status: 'success', name: `${url}/site/live-1/a`, versionID: '' },
  ]);
  expect(await run('tag', 'list', 'loc/site')).toMatchObject({ code: 1 });
  expect(await run('tag', 'list', '--versions', 'loc/site/absent')).toMatchObject({ code: 1 });
});

it('the tag command names an object whose tags are refused, and tags the others', async () => {
  await root.createBucket('tagged');
  for (const key of ['a', 'b', 'c']) await root.put('tagged', key, Buffer.from('x'));
  const statement = (Effect: string, Resource: string[]) => ({ Effect, Principal: '*', Action: 's3:*', Resource });
  const Statement = [
    statement('Allow', ['arn:aws:s3:::tagged', 'arn:aws:s3:::tagged/*']),
    statement('Deny', ['arn:aws:s3:::tagged/b']),
  ];
  const body = Buffer.from(JSON.stringify({ Version: '2012-10-17', Statement }));
  (await root.request({ method: 'PUT', bucket: 'tagged', query: { policy: '' }, body })).body.resume();
  const result = await runMts(['tag', 'set', '-r', 'anon/tagged', 'k=v'], { MC_HOST_anon: admin.server.url });
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('anon/tagged/b') as string });
  expect(await Promise.all(['a', 'b', 'c'].map((key) => root.tagsOf('tagged', key)))).toEqual([
    { k: 'v' },
    {},
    { k: 'v' },
  ]);
});

it('undo restores the previous version of the objects in the named directory, and not of a sibling with a longer name', async () => {
  await root.createBucket('kept');
  await root.setVersioning('kept', 'Enabled');
  for (const text of ['first', 'second']) await root.put('kept', 'logs/a', Buffer.from(text));
  await root.put('kept', 'logs-of-others', Buffer.from('x'));
  const sizeOf = async (key: string): Promise<number | undefined> => (await root.head('kept', key)).sizeBytes;
  await root.delete('kept', 'logs/a');
  expect((await run('undo', 'loc/kept/logs/a')).stdout).toBe('✓ Last delete of `a` is reverted.\n');
  expect(await sizeOf('logs/a')).toBe('second'.length);
  expect((await run('undo', '-r', 'loc/kept/logs')).code).toBe(1);
  const undone = await run('undo', '-r', '--force', '--json', 'loc/kept/logs');
  expect(undone.objects).toMatchObject([{ status: 'success', key: 'logs/a' }]);
  expect([await sizeOf('logs/a'), await sizeOf('logs-of-others')]).toEqual(['first'.length, 1]);
  expect(await run('undo', 'loc/site/a')).toMatchObject({ code: 1 });
});
