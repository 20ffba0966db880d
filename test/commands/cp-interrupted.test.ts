// @module-tag long
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ended, Harness, sha256 } from '../support/clients/cp-harness.js';
import { until } from '../support/wait.js';
import { sampled } from '../support/soak.js';

const MIB = 1024 * 1024;
const SMALL_PARTS = { MC_UPLOAD_MULTIPART_SIZE: '5MiB', MC_UPLOAD_MULTIPART_THREADS: '2' };

describe('interrupted transfers', () => {
  let h: Harness;
  let bytes: Buffer;
  beforeAll(async () => {
    h = await Harness.start();
    bytes = h.file('big', 43 * MIB + 1);
    await h.run('cp', 'big', 'loc/bkt/source');
  });
  afterAll(() => h[Symbol.asyncDispose]());

  const uploads = async (): Promise<number> => (await h.s3.listUploads('bkt')).entries.length;
  const temporaryFiles = (): string[] => readdirSync(h.folder).filter((name) => name.includes('.part.'));
  const requests = (stderr: string, method: string): number =>
    stderr.split('\n').filter((line) => line.includes(`<DEBUG> ${method} /bkt/`)).length;

  it('a transfer leaves no incomplete upload when the reader of its output exits', async () => {
    for (let index = 0; index < 30; index += 1) h.file(`many/${index}`, MIB / 2);
    const child = h.spawn(
      [
        'cp',
        '--limit-upload',
        '10MiB',
        '--max-workers',
        '2',
        'big',
        ...Array.from({ length: 30 }, (_, index) => `many/${index}`),
        'loc/bkt/gone/',
      ],
      SMALL_PARTS,
    );
    child.stdout?.once('data', () => child.stdout?.destroy());
    expect(await new Promise((resolve) => child.once('close', resolve))).toBe(141);
    expect([await h.keys('bkt', 'gone/big'), await uploads()]).toEqual([[], 0]);
  });

  it.each(sampled(['SIGKILL'], ['SIGINT']))('an upload resumes with the missing parts after %s', async (signal) => {
    await h.s3.delete('bkt', 'kill');
    const words = ['cp', 'big', 'loc/bkt/kill'];
    const child = h.spawn([...words, '--limit-upload', '10MiB'], SMALL_PARTS);
    const end = ended(child);
    await h.untilSessionLines(4);
    child.kill(signal);
    expect((await end).code === 130).toBe(signal === 'SIGINT');
    expect([await h.keys('bkt', 'kill'), await uploads()]).toEqual([[], 1]);
    const again = await ended(h.spawn([...words, '--debug'], SMALL_PARTS));
    expect(again.code).toBe(0);
    expect(requests(again.stderr, 'PUT')).toBeLessThanOrEqual(6);
    expect([sha256(await h.bytes('kill')), await uploads(), h.sessionLines()]).toEqual([sha256(bytes), 0, 0]);
  });

  it.each(sampled(['SIGINT'], ['SIGKILL']))('a download resumes with the missing ranges after %s', async (signal) => {
    rmSync(h.path('kill.down'), { force: true });
    const words = ['cp', 'loc/bkt/source', 'kill.down'];
    const child = h.spawn([...words, '--limit-download', '10MiB'], SMALL_PARTS);
    const end = ended(child);
    await h.untilSessionLines(2);
    child.kill(signal);
    await end;
    expect([existsSync(h.path('kill.down')), temporaryFiles().length]).toEqual([false, 1]);
    const again = await ended(h.spawn([...words, '--debug'], SMALL_PARTS));
    expect(again.code).toBe(0);
    expect(requests(again.stderr, 'GET')).toBeLessThanOrEqual(2);
    expect(sha256(readFileSync(h.path('kill.down')))).toBe(sha256(bytes));
    expect([temporaryFiles(), h.sessionLines()]).toEqual([[], 0]);
  });

  it('an upload restarts if the user may not list its parts', { tags: ['soak'] }, async () => {
    const Statement = [
      { Effect: 'Allow', Action: ['s3:PutObject', 's3:GetObject'], Resource: 'arn:aws:s3:::bkt/*' },
      { Effect: 'Allow', Action: ['s3:ListBucket'], Resource: 'arn:aws:s3:::bkt' },
    ];
    writeFileSync(h.path('policy.json'), JSON.stringify({ Version: '2012-10-17', Statement }));
    const keys = ['--access-key', 'uploader', '--secret-key', 'uploader-secret', '--policy', 'policy.json'];
    expect((await h.run('admin', 'accesskey', 'create', 'loc', ...keys)).code).toBe(0);
    const env = { ...SMALL_PARTS, MC_HOST_user: h.server.url.replace('://', '://uploader:uploader-secret@') };
    const words = ['cp', 'big', 'user/bkt/restricted'];
    const child = h.spawn([...words, '--limit-upload', '10MiB'], env);
    const end = ended(child);
    await h.untilSessionLines(2);
    child.kill('SIGINT');
    await end;
    expect(await ended(h.spawn(words, env))).toMatchObject({ code: 0 });
    expect([sha256(await h.bytes('restricted')), h.sessionLines()]).toEqual([sha256(bytes), 0]);
    for (const { key, uploadId } of (await h.s3.listUploads('bkt')).entries)
      await h.s3.abortUpload('bkt', key, uploadId);
  });

  it('an upload restarts if the file has changed', { tags: ['long'] }, async () => {
    h.file('changing', 12 * MIB);
    const child = h.spawn(['cp', 'changing', 'loc/bkt/changed', '--limit-upload', '5MiB'], SMALL_PARTS);
    const end = ended(child);
    await h.untilSessionLines(2);
    child.kill('SIGKILL');
    await end;
    const fresh = h.file('changing', 12 * MIB);
    expect((await ended(h.spawn(['cp', 'changing', 'loc/bkt/changed'], SMALL_PARTS))).code).toBe(0);
    expect(sha256(await h.bytes('changed'))).toBe(sha256(fresh));
    await h.run('rm', '-I', '-r', '--force', 'loc/bkt');
    expect(await uploads()).toBe(0);
  });

  it('a pipe reports a failed part while its input is idle', async () => {
    const child = h.spawn(['pipe', '--part-size', '5MiB', 'loc/bkt/idle'], {}, 'pipe');
    const end = ended(child);
    await until(async () => (await uploads()) === 1, 'the upload to begin');
    for (const { key, uploadId } of (await h.s3.listUploads('bkt')).entries)
      await h.s3.abortUpload('bkt', key, uploadId);
    child.stdin!.on('error', () => {});
    child.stdin!.write(bytes.subarray(0, 5 * MIB));
    expect(await end).toMatchObject({ code: 1, stderr: expect.stringContaining('upload') as string });
    expect(h.sessionLines()).toBe(0);
  });

  it('mts pipe stores its whole input, or leaves no object and no incomplete upload if it is interrupted', async () => {
    const whole = h.spawn(['pipe', 'loc/bkt/piped'], {}, 'pipe');
    const wholeEnd = ended(whole);
    whole.stdin!.end(bytes);
    expect(await wholeEnd).toMatchObject({ code: 0, stdout: `${bytes.length} bytes -> \`loc/bkt/piped\`\n` });
    expect(sha256(await h.bytes('piped'))).toBe(sha256(bytes));

    const cut = h.spawn(['pipe', 'loc/bkt/cut'], {}, 'pipe');
    const cutEnd = ended(cut);
    cut.stdin!.on('error', () => {});
    cut.stdin!.write(bytes);
    await until(async () => (await uploads()) === 1, 'the upload to begin');
    cut.kill('SIGINT');
    expect((await cutEnd).code).toBe(130);
    expect([await h.keys('bkt', 'cut'), await uploads()]).toEqual([[], 0]);
  });
});
