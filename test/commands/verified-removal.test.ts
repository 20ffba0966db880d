/** `mv` and `undo` remove only the state that they saw. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { inVersionOrder } from '../../src/client/s3-entries.js';
import type { VersionEntry } from '../../src/client/index.js';
import { undo } from '../../src/operations/objects/undo.js';
import { planCopies } from '../../src/operations/transfer/copy-plan.js';
import { moveItem } from '../../src/operations/transfer/move.js';
import type { RemotePlace } from '../../src/operations/transfer/place.js';
import { Harness } from './cp-harness.js';

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
});
afterAll(() => h[Symbol.asyncDispose]());

const { signal } = new AbortController();
const at = (key: string): RemotePlace => ({
  kind: 'remote',
  text: `loc/bkt/${key}`,
  alias: 'loc',
  s3: h.s3,
  bucket: 'bkt',
  key,
});

test.each(['during the copy', 'after the last check'])('mv keeps an object that is replaced %s', async (when) => {
  await h.put('source', 'old');
  const head = h.s3.head.bind(h.s3);
  for await (const item of planCopies([at('source')], at('target'), { isRecursive: false, isMove: true, signal })) {
    const copy = async (): Promise<string> => {
      if (when === 'during the copy') await h.put('source', 'new');
      else
        vi.spyOn(h.s3, 'head').mockImplementationOnce((...args) => head(...args).finally(() => h.put('source', 'new')));
      return '';
    };
    await expect(moveItem(item, signal, copy)).rejects.toThrow('changed while it was copied');
  }
  expect(String(await h.bytes('source'))).toBe('new');
});

test('mv plans nothing if two sources have one target', async () => {
  for (const key of ['jan/first', 'jan/report', 'feb/report']) await h.put(key, key);
  const plan = planCopies([at('jan/'), at('feb/')], at('all/'), { isRecursive: true, isMove: true, signal });
  await expect(plan.next()).rejects.toThrow('would both be moved to `loc/bkt/all/report`');
});

const row = (key: string, second: number, kind: 'version' | 'marker', isLatest = false): VersionEntry => ({
  key,
  versionId: `${key} ${kind} ${second}`,
  modifiedAt: new Date(second * 1000),
  isDeleteMarker: kind === 'marker',
  isLatest,
  sizeBytes: 0,
  etag: '',
  storageClass: '',
});

test('versions are ordered although the delete markers are listed apart', () => {
  const rows = [
    row('a', 2, 'marker', true),
    row('a', 2, 'version'),
    row('b', 1, 'marker', true),
    row('c', 3, 'version', true),
    row('c', 2, 'marker'),
    row('c', 1, 'version'),
  ];
  const [markers, versions] = [rows.filter((each) => each.isDeleteMarker), rows.filter((each) => !each.isDeleteMarker)];
  expect(inVersionOrder([...versions, ...markers])).toEqual(rows);
  expect(inVersionOrder([...markers, ...versions.reverse()])).toEqual(rows);
});

test.each([
  ['no version is the latest', [row('a', 2, 'version'), row('a', 1, 'version')]],
  [
    'a version and a delete marker have one time',
    [row('a', 2, 'version', true), row('a', 1, 'version'), row('a', 1, 'marker')],
  ],
])('undo refuses if %s', async (_title, entries) => {
  vi.spyOn(h.s3, 'listVersions').mockResolvedValueOnce({ entries, prefixes: [], next: undefined });
  const results = undo(at('a'), { count: 2, isRecursive: false, action: undefined, isDryRun: false, signal });
  expect((await results.next()).value).toMatchObject({ error: { code: 'AmbiguousOrder' } });
});
