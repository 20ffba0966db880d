/** `mv`, `rm` with a filter and `undo` must not remove an object or file that has changed since they examined it. */
import { existsSync, utimesSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { inVersionOrder } from '../../src/shared/client/s3-entries.js';
import type { VersionChoice, VersionEntry } from '../../src/shared/client/index.js';
import { undo } from '../../src/cli/operations/objects/undo.js';
import { planCopies } from '../../src/cli/operations/transfer/copy-plan.js';
import type { RemoteLocation } from '../../src/cli/operations/transfer/location.js';
import { removeLocation, type RemovalOptions } from '../../src/cli/operations/transfer/removal.js';
import { answer, withServer } from '../support/doubles/fake-server.js';
import { contextIn, copy } from '../support/clients/copy.js';
import { Harness } from '../support/clients/cp-harness.js';

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
});
afterAll(() => h[Symbol.asyncDispose]());
afterEach(() => vi.restoreAllMocks());

const { signal } = new AbortController();
const at = (key: string): RemoteLocation => ({
  kind: 'remote',
  text: `loc/bkt/${key}`,
  alias: 'loc',
  s3: h.s3,
  bucket: 'bkt',
  key,
});

test.each(['during the copy', 'after the last check'])('mv keeps an object that is replaced %s', async (when) => {
  await h.put('source', 'old');
  const method = when === 'during the copy' ? 'head' : 'delete';
  const call = h.s3[method].bind(h.s3);
  const spy = vi.spyOn(h.s3, method);
  // The first HEAD precedes the copy.
  if (method === 'head') spy.mockImplementationOnce(call);
  spy.mockImplementationOnce(async (bucket: string, key: string, options?: VersionChoice) => {
    await h.put('source', 'new');
    return (await call(bucket, key, options)) as never;
  });
  for await (const planned of planCopies([at('source')], at('target'), { isRecursive: true, isMove: true, signal })) {
    const move = copy(planned.source, planned.target, contextIn(h.configDir), { isMove: true, planned });
    await expect(move).rejects.toThrow('changed while it was copied');
  }
  expect(String(await h.bytes('source'))).toBe('new');
});

test.each([
  ['removes the source if the target is its own copy', 'same', []],
  ['keeps the source if another client has created the target', 'else', ['lost/source']],
])(
  'mv --no-overwrite compares the content if the target appears during its upload, and %s',
  async (_title, stored, remaining) => {
    await h.put('lost/source', 'same');
    const put = h.s3.put.bind(h.s3);
    // As if the first request had succeeded without a response.
    vi.spyOn(h.s3, 'put').mockImplementationOnce(async (...args) => {
      await put('bkt', `found/${stored}`, Buffer.from(stored));
      return put(...args);
    });
    const target = { ...at(`found/${stored}`), alias: 'other' };
    await copy(at('lost/source'), target, contextIn(h.configDir), { isMove: true, keepsExisting: true });
    expect([await h.keys('bkt', 'lost/'), String(await h.bytes(`found/${stored}`))]).toEqual([remaining, stored]);
  },
);

test('mv succeeds if it repeats its DELETE in a versioned bucket', async () => {
  await h.s3.createBucket('versioned');
  await h.s3.setVersioning('versioned', 'Enabled');
  await h.s3.put('versioned', 'source', Buffer.from('content'));
  const remove = h.s3.delete.bind(h.s3);
  vi.spyOn(h.s3, 'delete').mockImplementationOnce((...args) => remove(...args).then(() => remove(...args)));
  await copy({ ...at('source'), bucket: 'versioned' }, at('moved'), contextIn(h.configDir), { isMove: true });
  expect([await h.keys('versioned', ''), String(await h.bytes('moved'))]).toEqual([[], 'content']);
});

test('mv fails before it moves anything if two sources would get the same target name', async () => {
  for (const key of ['jan/first', 'jan/report', 'feb/report']) await h.put(key, key);
  const plan = planCopies([at('jan/'), at('feb/')], at('all/'), { isRecursive: true, isMove: true, signal });
  await expect(plan.next()).rejects.toThrow('would both be moved to `loc/bkt/all/report`');
});

const ALL_AGES: RemovalOptions = {
  isRecursive: true,
  isVersions: false,
  isNonCurrent: false,
  isIncomplete: false,
  isDryRun: false,
  isBypassing: false,
  afterMs: 1,
  signal,
};

/** The names that were removed, and the errors. */
async function removed(location: RemoteLocation, options: Partial<RemovalOptions> = {}): Promise<string[]> {
  const results: string[] = [];
  for await (const { name, error } of removeLocation(location, { ...ALL_AGES, ...options }))
    results.push(error?.message ?? name);
  return results;
}

const CHANGED = expect.stringContaining('changed after it was selected') as string;

test.each([
  ['one object', 'aged/a', { isRecursive: false }],
  ['a prefix', 'aged/', {}],
  ['unversioned objects with --versions', 'aged/', { isVersions: true }],
])('rm by age of %s keeps an object that is replaced after the last check', async (_title, key, options) => {
  await h.put('aged/a', 'old');
  const deleteMany = h.s3.deleteMany.bind(h.s3);
  vi.spyOn(h.s3, 'deleteMany').mockImplementationOnce(async (...args) => {
    await h.put('aged/a', 'new');
    return deleteMany(...args);
  });
  expect(await removed(at(key), options)).toEqual([CHANGED]);
  expect(String(await h.bytes('aged/a'))).toBe('new');
});

const listing = (secondOfA: number): string =>
  `<ListBucketResult><IsTruncated>false</IsTruncated>${[
    ['a', secondOfA],
    ['b', 1],
  ]
    .map(
      ([key, second]) =>
        `<Contents><Key>${key}</Key><ETag>"e"</ETag><Size>1</Size><LastModified>2020-01-01T00:00:0${second}Z</LastModified></Contents>`,
    )
    .join('')}</ListBucketResult>`;
const DELETED = '<DeleteResult><Deleted><Key>b</Key></Deleted></DeleteResult>';

test('rm by age keeps an object that is uploaded again after the listing, even if the server does not support conditional deletes', async () => {
  const refusal = '<DeleteResult><Error><Key>b</Key><Code>NotImplemented</Code></Error></DeleteResult>';
  const replies = [listing(1), listing(2), refusal, DELETED].map((body) => answer(200, body));
  await withServer(replies, async (s3, asked) => {
    expect(await removed({ ...at(''), s3 })).toEqual(['loc/bkt/b', CHANGED]);
    expect(asked.slice(2).map(({ body }) => String(body).match(/<Key>\w|<ETag>/g))).toEqual([
      ['<Key>b', '<ETag>'],
      ['<Key>b'],
    ]);
  });
});

test('rm by age keeps a file that is modified after its directory was listed', async () => {
  const files = ['a', 'b'].map((name) => `aged/${name}`);
  for (const file of files) {
    h.file(file, 'old');
    utimesSync(h.path(file), 1, 1);
  }
  const results = removeLocation(
    { kind: 'local', text: h.path('aged') },
    { ...ALL_AGES, afterMs: undefined, beforeMs: 5000 },
  );
  await results.next();
  h.file('aged/b', 'new');
  expect((await results.next()).done).toBe(true);
  expect(files.map((file) => existsSync(h.path(file)))).toEqual([false, true]);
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

test('the versions and delete markers of a key are merged newest first, although the server lists them separately', () => {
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
])("undo refuses to guess the order of a key's versions if %s", async (_title, entries) => {
  vi.spyOn(h.s3, 'listVersions').mockResolvedValueOnce({ entries, prefixes: [], next: undefined });
  const results = undo(at('a'), { count: 2, isRecursive: false, action: undefined, isDryRun: false, signal });
  expect((await results.next()).value).toMatchObject({ error: { code: 'AmbiguousOrder' } });
});
