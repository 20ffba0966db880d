/**
 * The exit codes of `mirror` and `diff` when some objects cannot be synchronized or compared.
 * @module-tag long
 */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

import { ended, Harness, type Ended } from '../support/clients/cp-harness.js';
import { errorResponse } from '../support/transfers/faults/moments.js';
import { Proxy, type Rule } from '../support/transfers/proxy.js';

let h: Harness;

beforeAll(async () => {
  h = await Harness.start();
  h.file('s/etc/a', 'a');
  h.file('t/stale', 'stale');
  h.file('directories', 'etc/');
  h.file('absolute', h.path('s/etc/a'));
  await versioned('history');
  await h.s3.put('history', 'a', Buffer.from('1'));
  await h.s3.delete('history', 'a');
});
afterAll(() => h[Symbol.asyncDispose]());

const mts = (line: string): Promise<Ended> => h.run(...line.split(' '));
const versionsOf = async (bucket: string): Promise<string[]> =>
  (await h.s3.listVersions(bucket)).entries.map(({ key, isDeleteMarker }) => key + (isDeleteMarker ? '-' : ''));

async function versioned(bucket: string): Promise<void> {
  await h.s3.createBucket(bucket);
  await h.s3.setVersioning(bucket, 'Enabled');
}

/** Runs a command whose alias `far` leads through a proxy. */
async function through(rule: Rule, line: string): Promise<Ended> {
  const { url, accessKey, secretKey } = h.server;
  const proxy = new Proxy(Number(new URL(url).port), false, rule);
  onTestFinished(() => proxy.close());
  const host = (await proxy.listen()).replace('//', `//${accessKey}:${secretKey}@`);
  return ended(h.spawn(line.split(' '), { MC_HOST_far: host }));
}

it.each([
  ['mirror --update --rewind 0s loc/history loc/history', 1, '--update would keep'],
  ['mirror --backup-dir ./old s t', 1, 'nothing to keep'],
  ['mirror --rewind 1h s t', 1, 'local source'],
  ['mirror --rewind 9999-01-01 loc/history t', 1, 'in the future'],
  ['mirror --rewind 1970-01-02 loc/history t', 1, 'No selected object existed'],
  ['mirror --versions loc/history far/history', 1, 'are the same'],
  ['mirror --versions loc/history t', 1, 'names no bucket'],
  ['mirror --files-from directories s t', 1, 'does not stand for its contents'],
  ['diff --exit-code --files-from absolute s t', 2, 'matched no file'],
])(
  'mirror and diff fail with the reason if their flags cannot be honoured for the given paths: `mts %s`',
  async (line, code, reason) => {
    expect(await mts(line)).toMatchObject({ code, stderr: expect.stringContaining(reason) as string });
  },
);

it('mirror --remove --ignore-errors removes extra objects even after a failed copy, and exits with 1', async () => {
  await h.put('ignoring/stale', 'x');
  const denying: Rule = ({ kind }) => kind === 'put' && { respond: errorResponse(403, 'AccessDenied') };
  const { code } = await through(denying, 'mirror --remove --ignore-errors s far/bkt/ignoring');
  expect([code, await h.keys('bkt', 'ignoring/')]).toEqual([1, []]);
});

it('a rollback to the time that a listing shows for a version keeps that version', async () => {
  await versioned('shown');
  await h.s3.put('shown', 'a', Buffer.from('1'));
  const [time] = /\[.*?\]/.exec((await mts('ls --versions loc/shown')).stdout)!;
  const { code } = await h.run('mirror', '--rewind', time, 'loc/shown', 'loc/shown');
  expect([code, await versionsOf('shown')]).toEqual([0, ['a']]);
});

it('mirror --versions copies all versions of a key even if the target refuses their legal hold, but exits with 1 in every run', async () => {
  await h.s3.createBucket('held', { withLock: true });
  await versioned('unlocked');
  for (const hold of ['ON', 'OFF'])
    await h.s3.put('held', 'a', Buffer.from(hold), { headers: { 'x-amz-object-lock-legal-hold': hold } });
  for (const command of ['mirror', 'mirror', 'diff --exit-code'])
    expect((await mts(`${command} --versions loc/held far/unlocked`)).code).toBe(1);
  expect(await versionsOf('unlocked')).toEqual(['a', 'a']);
});

it.each([
  [1, 0, ['a-', 'a']],
  [Infinity, 1, ['a']],
])('--versions sends a delete marker again if another run removes it %d times', async (times, code, expected) => {
  const bucket = `markers-${code}`;
  await versioned(bucket);
  let count = 0;
  const removing: Rule = ({ kind, query }) =>
    kind === 'delete' &&
    count++ < times && { beforeResponse: () => h.s3.delete(bucket, 'a', { versionId: query['versionId'] }) };
  const result = await through(removing, `mirror --versions loc/history far/${bucket}`);
  expect([result.code, await versionsOf(bucket)], result.stderr).toEqual([code, expected]);
});
