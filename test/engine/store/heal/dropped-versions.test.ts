import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { DriveQuarantine } from '../../../../src/engine/store/heal/quarantine.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { keyVersions } from '../../../../src/engine/store/commit/key-versions.js';
import { objectRef } from '../../../../src/engine/store/context.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';

const drop = ({ context }: TestSet): Promise<unknown> =>
  deleteObject(context, BUCKET, 'key', { versioning: 'enabled', versionId: 'null', quarantineReason: 'a test' });

async function restore(testSet: TestSet): Promise<void> {
  await testSet.idle();
  const quarantine = new DriveQuarantine(testSet.context);
  expect(await quarantine.dropped()).toEqual({ count: 1, example: `${BUCKET}/key` });
  await quarantine.restore((await quarantine.list())[0]!.id);
  expect(await quarantine.list()).toEqual([]);
}

async function withObject(size: number): Promise<TestSet> {
  const testSet = await TestSet.begin(4);
  await testSet.put('key', content(size));
  await testSet.idle();
  return testSet;
}

it.each([0, 5000, 3_000_000])(
  'a quarantined version of %d bytes is restored as an older version, without replacing a later one with the same ID',
  async (size) => {
    await using testSet = await withObject(size);
    await drop(testSet);
    await testSet.put('key', content(10));
    rmSync(join(testSet.paths[0]!, '.minio.sys/mts/quarantine'), { recursive: true });
    await restore(testSet);
    const [, restored] = await keyVersions(testSet.context, objectRef(BUCKET, 'key'));
    expect((await testSet.get('key')).equals(content(10))).toBe(true);
    expect((await testSet.get('key', { versionId: restored!.header.versionId })).equals(content(size))).toBe(true);
  },
);

it.each([
  ['moveData', false],
  ['moveData', true],
  ['writeFile', false],
] as const)(
  'a move to the quarantine loses no shard if %s fails on half the drives (repeated: %s)',
  async (call, isRepeated) => {
    await using testSet = await withObject(3_000_000);
    const { drives } = testSet.context.deployment.pools[0]!.sets[0]!;
    for (const drive of drives.slice(2)) vi.spyOn(drive!, call).mockRejectedValueOnce(new Error('I/O error'));
    await expect(drop(testSet)).rejects.toThrow('cannot be moved to the quarantine');
    if (isRepeated) await drop(testSet);
    await restore(testSet);
    for (const path of testSet.paths.slice(2)) rmSync(join(path, BUCKET, 'key'), { recursive: true });
    expect((await testSet.get('key')).equals(content(3_000_000))).toBe(true);
  },
);
