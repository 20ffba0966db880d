/** The attributes and metadata that a mirror keeps up to date, and the requests that this costs. */
import { chmodSync, linkSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import { KnownPairs } from '../../../../src/cli/operations/mirror/known-pairs.js';
import { versionEntry } from '../../../../src/cli/operations/mirror/listing.js';
import { PropertyComparison } from '../../../../src/cli/operations/mirror/same-properties.js';
import { isSettled, stateOf } from '../../../../src/cli/operations/transfer/source/file-source.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { Scene } from '../transfer/scene.js';
import { BOTH, mirror, optionsOf, OVERWRITE, REMOVE, type Options } from './scene-runs.js';

const COPY = { metadata: {}, isPreserving: false, isMove: false, itemParallel: 1 };
const PRESERVE = { transfer: { ...COPY, isPreserving: true } };
const METADATA = { transfer: { ...COPY, writesMetadataFiles: true } };
const UPDATING = { ...PRESERVE, ...OVERWRITE };

const modeOf = (scene: Scene, name: string): string => (statSync(scene.path(name)).mode & 0o777).toString(8);
const attributes = (mode: number): Record<string, string> => ({ 'x-amz-meta-mc-attrs': `mode:${mode}/mtime:5#0` });

/**
 * Waits until the comparison cache accepts the file. The cache rejects a file that could still change without getting a
 * new timestamp.
 */
async function settled(scene: Scene, name: string): Promise<void> {
  while (!isSettled(stateOf(statSync(scene.path(name), { bigint: true })))) await sleep(5);
}

function untagged(entries = ''): Scene {
  const scene = new Scene(entries);
  for (const s3 of [scene.x, scene.y])
    Object.assign(s3, { tagsOf: () => Promise.resolve({}), encryptionOf: () => Promise.resolve({ algorithm: '' }) });
  return scene;
}

it.each([
  ['s x/b', 's/a'],
  ['x/c t', 't/a'],
  ['x/c y/b', ''],
])(
  'mirror sends no further HEAD request for an unchanged file or object once it has compared the metadata: source and target %s',
  async (route, file) => {
    const scene = untagged('s/a');
    scene.x.set('c/a', '1', { headers: attributes(0o100640) });
    const options = { ...(file ? UPDATING : PRESERVE), memoryDir: scene.config };
    await mirror(scene, route, options);
    if (file) await settled(scene, file);
    await mirror(scene, route, options);
    const head = vi.spyOn(scene.x, 'head');
    expect([await mirror(scene, route, options), head.mock.calls]).toEqual(['', []]);
  },
);

it('--preserve applies a new mode even after a run without it, and replaces a hard-linked file instead of changing its mode', async () => {
  const scene = untagged('t/a t/b t/plain x/b/plain');
  for (const key of ['b/a', 'b/b']) scene.x.set(key, '1', { headers: attributes(0o100600) });
  for (const name of ['t/a', 't/b']) chmodSync(scene.path(name), 0o644);
  linkSync(scene.path('t/b'), scene.path('other'));
  await settled(scene, 't/b');
  const options = { ...UPDATING, memoryDir: scene.config };
  expect(await mirror(scene, 'x/b t', { ...options, transfer: COPY })).toBe('');
  expect([await mirror(scene, 'x/b t', options), await mirror(scene, 'x/b t', options)]).toEqual(['+t/a +t/b', '']);
  expect(['t/a', 't/b', 'other'].map((name) => modeOf(scene, name))).toEqual(['600', '600', '644']);
});

it('mirror adds a missing metadata file, and replaces an outdated one only with --overwrite', async () => {
  const scene = untagged('t/a');
  const authorAfter = async (author: string, options: Options): Promise<string> => {
    scene.x.set('b/a', '1', { headers: { 'x-amz-meta-author': author } });
    const events = await mirror(scene, 'x/b t', { ...METADATA, ...options, memoryDir: scene.config });
    return `${events}${/"x-amz-meta-author":"(\w+)"/.exec(readFileSync(scene.path('t/.mts-metadata/a'), 'utf8'))?.[1]}`;
  };
  expect([
    await authorAfter('ada', {}),
    await authorAfter('bob', {}),
    await authorAfter('bob', OVERWRITE),
    await authorAfter('bob', OVERWRITE),
  ]).toEqual(['+t/aada', 'ada', '+t/abob', 'bob']);
  writeFileSync(scene.path('t/.mts-metadata/a'), 'invalid');
  expect(await authorAfter('eve', {})).toBe('+t/aeve');
});

it('mirror changes the metadata of an object only with --overwrite, and in place unless it is archived', async () => {
  const scene = untagged('y/b/a');
  scene.y.set('b/cold', '1', { storageClass: 'GLACIER' });
  for (const key of ['b/a', 'b/cold']) scene.x.set(key, '1', { headers: { 'x-amz-meta-author': 'ada' } });
  const [copy, put] = [vi.spyOn(scene.y, 'copy'), vi.spyOn(scene.y, 'put')];
  expect(await mirror(scene, 'x/b y/b', METADATA)).toBe('');
  expect(await mirror(scene, 'x/b y/b', { ...METADATA, ...OVERWRITE })).toBe('+y/b/a +y/b/cold');
  expect([copy.mock.calls.map(([, , key]) => key), put.mock.calls.map(([, key]) => key)]).toEqual([['a'], ['cold']]);
});

it('mirror does not rewrite an object in every run for a header that the server drops', async () => {
  const scene = untagged('y/b/a');
  scene.x.set('b/a', '1', { headers: { 'x-amz-meta-author': 'ada' } });
  vi.spyOn(scene.y, 'copy').mockImplementation(() => Promise.resolve(scene.y.set('b/a', '1')));
  const options = { ...UPDATING, memoryDir: scene.config };
  expect([await mirror(scene, 'x/b y/b', options), await mirror(scene, 'x/b y/b', options)]).toEqual(['+y/b/a', '']);
});

it('mirror does not treat the time that --update has stored as a difference', async () => {
  const scene = untagged('x/b/a');
  const options = { ...OVERWRITE, transfer: { ...PRESERVE.transfer, keepsNewer: true } };
  await mirror(scene, 'x/b y/b', options);
  expect(scene.y.objects.get('b/a')![0]!.headers).toMatchObject({ 'x-amz-meta-mtime': '10.000000' });
  scene.x.set('b/a', '1');
  expect(await mirror(scene, 'x/b y/b', options)).toBe('');
});

it('mirror neither updates nor reports an object that is deleted from the source while its metadata is compared', async () => {
  const scene = untagged('x/b/a y/b/a');
  vi.spyOn(scene.x, 'head').mockRejectedValue(s3Error(404, 'NoSuchKey'));
  expect(await mirror(scene, 'x/b y/b', UPDATING)).toBe('');
});

it.each<[Options, string]>([
  [{}, '700 700'],
  [REMOVE, '700 700'],
  [OVERWRITE, '700 750'],
  [BOTH, '750 750'],
  [{ ...BOTH, transfer: { ...PRESERVE.transfer, keepsNewer: true } }, '700 700'],
  [{ ...BOTH, transfer: COPY }, '700 700'],
  [{ ...BOTH, exclude: ['d/*'] }, '750 700'],
])(
  '--preserve changes the mode of an existing target directory only with --overwrite, and that of the root only with --remove too: %j',
  async (options, expected) => {
    const scene = new Scene('s/a s/d/a t/a t/d/a');
    for (const name of ['s', 's/d']) chmodSync(scene.path(name), 0o750);
    for (const name of ['t', 't/d']) chmodSync(scene.path(name), 0o700);
    await mirror(scene, 's t', { ...PRESERVE, ...options });
    expect(`${modeOf(scene, 't')} ${modeOf(scene, 't/d')}`).toBe(expected);
  },
);

it('mirror stores the changed attributes of a directory in its folder object, and does not count folder objects as copies or for --max-delete', async () => {
  const scene = untagged('s/d/a s/e/a');
  await mirror(scene, 's x/b', UPDATING);
  utimesSync(scene.path('s/d'), 7, 7);
  rmSync(scene.path('s/e'), { recursive: true });
  expect(await mirror(scene, 's x/b', { ...UPDATING, ...REMOVE, deleteMax: 1 })).toBe('-x/b/e/ -x/b/e/a');
  expect(scene.x.objects.get('b/d/')![0]!.headers['x-amz-meta-mc-attrs']).toContain('mtime:7#0');
});

it.each([
  [{}, undefined, '755'],
  [{ rewindMs: 15_000 }, 'deleted', '700'],
])(
  '--preserve gives a directory without stored attributes the default mode, or mode 700 if it is restored with --rewind: %j',
  async (options, state, mode) => {
    const scene = untagged();
    Object.assign(scene.x, { isVersioned: true, versioningState: () => Promise.resolve({ status: 'Enabled' }) });
    scene.add('x/b/d/a');
    if (state !== undefined) await scene.x.delete('b', 'd/a');
    scene.add('usual/');
    await mirror(scene, 'x/b t', { ...PRESERVE, ...options });
    expect(modeOf(scene, 't/d')).toBe(mode === '755' ? modeOf(scene, 'usual') : mode);
  },
);

const ENCRYPTED = { headers: { 'x-amz-server-side-encryption': 'AES256' } };

it('mirror --update reports a failure if the target object is newer and has the same content, but lacks the encryption of the source', async () => {
  const scene = untagged();
  scene.x.set('b/a', '1', ENCRYPTED);
  scene.y.set('b/a', '1', { modifiedAt: new Date(99_000) });
  const options = { ...OVERWRITE, transfer: { ...PRESERVE.transfer, keepsNewer: true } };
  expect(await mirror(scene, 'x/b y/b', options)).toMatch(/^!y\/b\/a\(.*encryption.*--update keeps it/);
});

it.each([
  ['encryption', ENCRYPTED],
  ['legal hold', { headers: { 'x-amz-object-lock-legal-hold': 'ON' } }],
])('mirror fails for every copy whose %s the target accepts but ignores', async (property, stored) => {
  const scene = untagged('y/b/z');
  for (const key of ['b/a', 'b/b']) scene.x.set(key, '1', stored);
  const set = scene.y.set.bind(scene.y);
  vi.spyOn(scene.y, 'set').mockImplementation((path, content) => set(path, content));
  const failure = (key: string): string => `!y/b/${key}\\([^!]*${property}: the server accepted it`;
  expect(await mirror(scene, 'x/b y/b', PRESERVE)).toMatch(new RegExp(`${failure('a')}.*${failure('b')}`));
});

it('mirror fails if the target ignores the encryption that a flag asks for', async () => {
  const scene = untagged('s/a y/b/z');
  vi.spyOn(scene.y, 'encryptionStamp').mockReturnValue('requested');
  expect(await mirror(scene, 's y/b')).toMatch(/^!y\/b\/a\(.*encryption: the server accepted it/);
});

it('mirror does not trust its cache of equal pairs after a change of the SSE-C key', async () => {
  const scene = untagged('s/a');
  scene.y.set('b/a', '1', { etag: 'encrypted' });
  await settled(scene, 's/a');
  const stamp = vi.spyOn(scene.y, 'encryptionStamp');
  const get = vi.spyOn(scene.y, 'get');
  const readsWith = async (key: string): Promise<number> => {
    stamp.mockReturnValue(key);
    await mirror(scene, 's y/b', { memoryDir: scene.config });
    return get.mock.calls.splice(0).length;
  };
  expect([await readsWith('old'), await readsWith('old'), await readsWith('new')]).toEqual([1, 0, 1]);
});

it('mirror reports that an unencrypted copy of an encrypted version must be removed and copied again', async () => {
  const scene = untagged();
  scene.x.set('b/a', '1', ENCRYPTED);
  scene.y.set('b/a', '1');
  const entryOn = async (s3: Scene['x']) => versionEntry('a', (await s3.listVersions('b', {})).entries[0]!);
  const sides = { source: scene.at('x/b'), target: scene.at('y/b'), options: optionsOf(scene, UPDATING) };
  const comparison = new PropertyComparison({ ...sides, context: scene.context() }, new KnownPairs());
  const update = await comparison.updateFor(await entryOn(scene.x), await entryOn(scene.y));
  expect(update).toMatchObject({ message: expect.stringContaining('must be removed and copied again') as string });
});
