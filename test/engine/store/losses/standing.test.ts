/** Which later writes and repairs take a lost version off the list. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { ObjectFiles } from '../../../support/drives/damage.js';
import { content } from '../../../support/drives/test-set.js';
import { lossScene, type LossScene } from './scene.js';

const SIZE = 100_000;
const [LOST, OTHER] = [content(SIZE, 1), content(SIZE, 2)];
const MULTIPART_ETAG = `${'a'.repeat(32)}-2`;

it.each<[string, boolean, (scene: LossScene) => Promise<unknown>, string?]>([
  ['the same content', false, (scene) => scene.put('key', LOST)],
  ['other content of equal size', true, (scene) => scene.put('key', OTHER)],
  ['a multipart upload of equal size', false, (scene) => scene.put('key', LOST, MULTIPART_ETAG)],
  ['a multipart upload of another size', true, (scene) => scene.put('key', content(SIZE + 1), MULTIPART_ETAG)],
  ['content of equal size for a lost multipart upload', false, (scene) => scene.put('key', LOST), MULTIPART_ETAG],
  ['a delete marker', true, ({ store }) => store.delete('data', 'key', {})],
  [
    'the same content, and then other content',
    false,
    (scene) => scene.put('key', LOST).then(() => scene.put('key', OTHER)),
  ],
  ['the same content, which is destroyed too', true, async (scene) => scene.destroy(await scene.put('key', LOST))],
])(
  'a lost version leaves the list of lost versions only after an intact write of the same content, or of the same size if either is multipart: after %s',
  async (_, stays, write, etag) => {
    await using scene = await lossScene();
    scene.destroy(await scene.put('key', LOST, etag));
    await scene.heal();
    const [lost] = await scene.listed();
    expect(lost).toMatchObject({ bucket: 'data', key: 'key', size: SIZE, isDeleteMarker: false, isCurrent: true });
    await write(scene);
    const listed = async (): Promise<unknown> => (await scene.listed()).filter(({ id }) => id === lost!.id);
    expect(await listed()).toEqual(stays ? [{ ...lost, isCurrent: false }] : []);
    await scene.heal();
    expect(await listed()).toHaveLength(stays ? 1 : 0);
  },
);

it('a lost version stays listed as lost if a newer version with the same content was written before the loss was found', async () => {
  await using scene = await lossScene();
  const first = await scene.put('key', LOST);
  await scene.put('key', LOST);
  scene.clock.pass(1);
  scene.destroy(first);
  await scene.heal();
  expect(await scene.listed()).toMatchObject([{ isCurrent: false }]);
});

const dataOf = (scene: LossScene, dataDir: string): void => scene.destroy(dataDir);
const allOf = (scene: LossScene): void => scene.destroy('key');

it.each([
  { versioning: 'unversioned', what: 'data', destroy: dataOf, remove: false },
  { versioning: 'unversioned', what: 'data', destroy: dataOf, remove: true },
  { versioning: 'unversioned', what: 'directory', destroy: allOf, remove: false },
  { versioning: 'enabled', what: 'data', destroy: dataOf, remove: false },
  { versioning: 'enabled', what: 'directory', destroy: allOf, remove: true },
] as const)(
  'a version that lost its $what is no longer listed as lost once it is deleted (versioning: $versioning, quarantined: $remove)',
  async ({ versioning, destroy, remove }) => {
    await using scene = await lossScene(versioning);
    destroy(scene, await scene.put('key', LOST));
    await scene.heal({ remove });
    const [lost] = await scene.listed();
    expect(lost).toMatchObject({ key: 'key', isCurrent: true });
    await scene.store.delete('data', 'key', versioning === 'enabled' ? { versionId: lost!.versionId } : {});
    await scene.store.idle();
    expect(await scene.listed()).toEqual([]);
    expect(scene.testSet.paths.filter((drive) => existsSync(join(drive, '.minio.sys/mts/lost')))).toEqual([]);
  },
);

it('the deletion of a lost key does not hide a later loss of the same key', async () => {
  await using scene = await lossScene('unversioned');
  scene.destroy(await scene.put('key', LOST));
  await scene.heal();
  await scene.store.delete('data', 'key', {});
  scene.clock.pass(1);
  scene.destroy(await scene.put('key', content(SIZE + 1)));
  await scene.heal({ remove: true });
  expect(await scene.listed()).toMatchObject([{ size: SIZE + 1, isCurrent: true }]);
});

it('a lost current version stays listed as current although an earlier version with the same content is intact', async () => {
  await using scene = await lossScene();
  await scene.put('key', LOST);
  scene.destroy(await scene.put('key', LOST));
  await scene.heal();
  expect(await scene.listed()).toMatchObject([{ isCurrent: true }]);
});

it.each([
  ['marker', 'marker', 0],
  ['marker', 'empty object', 1],
  ['empty object', 'marker', 1],
])(
  'a lost delete marker leaves the list of lost versions after a new delete marker, but a marker and an empty object do not restore each other: lost %s, new %s',
  async (lost, next, count) => {
    await using scene = await lossScene();
    const write = (kind: string): Promise<unknown> =>
      kind === 'marker' ? scene.store.delete('data', 'key', {}) : scene.put('key', content(0));
    await scene.put('key', content(1));
    await scene.store.idle();
    const before = new ObjectFiles(scene.testSet, 'data', 'key');
    await write(lost);
    await scene.store.idle();
    const meta = join(before.folders[0]!, 'xl.meta');
    const newest = readFileSync(meta);
    before.restore();
    writeFileSync(meta, newest);
    await scene.heal();
    expect(await scene.listed()).toMatchObject([{ size: 0, isDeleteMarker: lost === 'marker' }]);
    await write(next);
    expect(await scene.listed()).toHaveLength(count);
  },
);

it.each(['data', 'metadata'])(
  'without versioning, any overwrite removes an object whose %s is lost from the list of lost versions',
  async (part) => {
    await using scene = await lossScene('unversioned');
    const path = await scene.put('key', LOST);
    if (part === 'data') scene.destroy(path);
    else for (const drive of scene.testSet.paths) writeFileSync(join(drive, 'data/key/xl.meta'), 'damaged');
    await scene.heal();
    expect(await scene.listed()).toMatchObject([{ size: part === 'data' ? SIZE : 0, isDeleteMarker: false }]);
    await scene.put('key', content(7));
    expect(await scene.listed()).toEqual([]);
    await scene.store.idle();
    expect([scene.records('open'), scene.records('closed')]).toEqual([[], []]);
  },
);

it('the list of lost versions does not say whether a lost version is current while half of the drives are offline', async () => {
  await using scene = await lossScene();
  scene.destroy(await scene.put('key', LOST));
  await scene.heal();
  await scene.store.idle();
  scene.testSet.faulty[3]!.pretend('offline');
  expect(await scene.listed()).toMatchObject([{ isCurrent: true }]);
  scene.testSet.faulty[2]!.pretend('offline');
  expect((await scene.listed()).map((version) => 'isCurrent' in version)).toEqual([false]);
});

it.each([
  ['no part', 17 * 2 ** 20, 0],
  ['flipped part', 16 * 2 ** 20, 0],
  ['flipped part', 16 * 2 ** 20 + 1, 1],
] as const)(
  'a lost version leaves the list when its files return, except that a corrupted one above 16 MiB is not verified by the listing: %s, %i bytes',
  async (damage, size, count) => {
    await using scene = await lossScene();
    await scene.put('key', content(size));
    const files = new ObjectFiles(scene.testSet, 'data', 'key');
    for (const slot of [1, 2, 3]) files.damage(slot, damage);
    await scene.heal({ scan: 'deep' });
    expect(await scene.listed()).toHaveLength(1);
    files.restore();
    expect(await scene.listed()).toHaveLength(count);
    await scene.store.idle();
    expect([scene.records('open').length, scene.records('closed').length]).toEqual([count, 0]);
  },
);
