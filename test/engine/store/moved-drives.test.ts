import { randomUUID } from 'node:crypto';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { describe, expect, it, vi } from 'vitest';
import type { Drive } from '../../../src/engine/drive/index.js';
import { SYSTEM_VOLUME } from '../../../src/shared/format/index.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { putObject } from '../../../src/engine/store/write/put.js';
import { ObjectFiles } from '../../support/drives/damage.js';
import { BUCKET, TestSet, content, finalizeWithMd5 } from '../../support/drives/test-set.js';

const BYTES = content(1_500_000);

/** Rotates the drives by one slot, as if their disks had been swapped. */
function swap(testSet: TestSet): void {
  const slots = testSet.context.deployment.pools[0]!.sets[0]!.drives as (Drive | undefined)[];
  [slots[0], slots[1], slots[2], slots[3]] = [slots[1], slots[0], slots[3], slots[2]];
}

/** Swaps the drives after all metadata requests were sent, and before any response. */
function swapWhileAsked(testSet: TestSet): void {
  let isSwapped = false;
  for (const drive of testSet.drives) {
    const ask = drive.readXlMeta.bind(drive);
    vi.spyOn(drive, 'readXlMeta').mockImplementation((...args) => {
      if (!isSwapped) queueMicrotask(() => swap(testSet));
      isSwapped = true;
      return ask(...args);
    });
  }
}

/** Writes a format.json with a new drive ID to the drive at `path`, and returns that ID. */
function formatted(path: string): string {
  const id = randomUUID();
  mkdirSync(join(path, SYSTEM_VOLUME), { recursive: true });
  writeFileSync(
    join(path, SYSTEM_VOLUME, 'format.json'),
    JSON.stringify({ version: '1', format: 'xl', id: 'd', xl: { version: '3', this: id, sets: [[id]] } }),
  );
  return id;
}

/** Calls `act` once, after all queried drives have read their metadata and before the caller gets any response. */
function onceAnswered(testSet: TestSet, act: () => void): void {
  const calls: Promise<unknown>[] = [];
  let isDone = false;
  for (const drive of testSet.drives) {
    const ask = drive.readXlMeta.bind(drive);
    vi.spyOn(drive, 'readXlMeta').mockImplementation(async (...args) => {
      const call = ask(...args);
      calls.push(call);
      // All drives are queried in one event loop turn, but the first may respond long before the last.
      await nextTurn();
      await Promise.allSettled(calls);
      if (!isDone) act();
      isDone = true;
      return call;
    });
  }
}

describe('drives that are swapped during an operation on an object', () => {
  it('are read in the slots that they had at the start', async () => {
    await using testSet = await TestSet.begin(4);
    swap(testSet);
    await testSet.put('key', BYTES);
    await testSet.idle();
    swapWhileAsked(testSet);
    expect((await testSet.get('key')).equals(BYTES)).toBe(true);
  });

  it('are not read if another disk has replaced them', async () => {
    await using testSet = await TestSet.begin(4);
    const ids = testSet.paths.map((path) => formatted(path));
    testSet.drives.forEach((drive, slot) => drive.attach(ids[slot] ?? ''));
    await testSet.put('key', BYTES);
    await testSet.idle();
    const [first = '', second = ''] = testSet.paths;
    onceAnswered(testSet, () => {
      renameSync(first, `${first}-away`);
      renameSync(second, first);
      renameSync(`${first}-away`, second);
    });
    expect((await testSet.get('key')).equals(BYTES)).toBe(true);
  });

  it('get the shards that were assigned at the start of the upload', async () => {
    await using testSet = await TestSet.begin(4);
    async function* stream(): AsyncGenerator<Uint8Array, void> {
      yield await Promise.resolve(BYTES.subarray(0, 1_200_000));
      swap(testSet);
      yield BYTES.subarray(1_200_000);
    }
    const options = { versioning: 'unversioned', metaUser: new Map(), finalize: finalizeWithMd5 } as const;
    await putObject(
      testSet.context,
      BUCKET,
      'key',
      { size: BYTES.length, stream: stream(), digests: ['md5'] },
      options,
    );
    await testSet.idle();
    swap(testSet);
    expect((await testSet.get('key')).equals(BYTES)).toBe(true);
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    const [item] = await healObject(
      { context: testSet.context, set, volume: BUCKET, path: 'key' },
      { isDryRun: false, scan: 'deep' },
    );
    expect(item?.outcome).toBe('ok');
    expect(files.changed()).toEqual([]);
  });

  it('are healed in the slots that they had at the start', async () => {
    await using testSet = await TestSet.begin(4);
    swap(testSet);
    await testSet.put('key', BYTES);
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    files.damage(0, 'no part');
    swapWhileAsked(testSet);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    const [item] = await healObject(
      { context: testSet.context, set, volume: BUCKET, path: 'key' },
      { isDryRun: false, scan: 'deep', isLikely: true },
    );
    expect(item?.outcome).toBe('healed');
    expect(files.changed()).toEqual([]);
  });
});
