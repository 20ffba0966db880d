// @module-tag long
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DriveErrorCode } from '../../../src/shared/base/index.js';
import { parseXlMeta } from '../../../src/shared/format/index.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { openObject, statObject } from '../../../src/engine/store/get.js';
import { agreedVersions } from '../../../src/engine/store/read/merge-versions.js';
import { putObject } from '../../../src/engine/store/write/put.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { FaultyDrive, type FaultyCall } from '../../support/doubles/faulty-drive.js';
import { poolOf } from '../../support/drives/deployment.js';
import {
  BUCKET,
  TestSet,
  body,
  content,
  contextOver,
  finalizeWithMd5,
  leftovers,
} from '../../support/drives/test-set.js';
import { WAIT_MS } from '../../support/wait.js';

const OLD = content(700_000, 1);
const NEW = content(1_300_000, 2);
const SMALL = content(900, 3);

let testSet: TestSet;
beforeAll(async () => {
  testSet = await TestSet.begin(4);
});
afterEach(async () => {
  for (const drive of testSet.faulty) drive.behave();
  await testSet.idle();
});
afterAll(async () => {
  await testSet[Symbol.asyncDispose]();
});

function misbehave(
  slots: readonly number[],
  call: FaultyCall | 'every',
  fault: Parameters<TestSet['faulty'][number]['misbehave']>[1],
): void {
  for (const slot of slots) testSet.faulty[slot]!.misbehave(call, fault);
}

describe('a write during which drives fail', () => {
  const codes: readonly DriveErrorCode[] = ['drive-faulty', 'drive-full', 'drive-not-found'];
  const steps: readonly FaultyCall[] = ['writePart', 'closePart', 'stage'];

  it.each(steps.flatMap((step) => codes.map((code) => [step, code] as const)))(
    'succeeds if one drive fails, and changes nothing if two do: %s %s',
    async (step, code) => {
      const key = `${step}-${code}`;
      await testSet.put(key, OLD);
      misbehave([1], step, { fail: code });
      await testSet.put(key, NEW);
      expect((await testSet.get(key)).equals(NEW)).toBe(true);

      misbehave([3], step, { fail: code });
      const expected = { code: code === 'drive-full' ? 'storage-full' : 'write-quorum', bucket: BUCKET, key };
      await expect(testSet.put(key, OLD)).rejects.toMatchObject(expected);
      if (step === 'stage') await expect(testSet.put(key, SMALL)).rejects.toMatchObject(expected);
      expect((await testSet.get(key)).equals(NEW)).toBe(true);
      for (const drive of testSet.faulty) drive.behave();
      await testSet.idle();
      expect(leftovers(testSet)).toEqual([]);
      expect((await testSet.get(key)).equals(NEW)).toBe(true);
    },
  );

  it('is acknowledged if one drive does not commit, or if a response is lost', async () => {
    for (const [i, fault] of ([{ fail: 'drive-faulty' }, { loseAnswer: 'drive-timeout' }] as const).entries()) {
      await testSet.put('commit', OLD);
      misbehave([i], 'commit', fault);
      await testSet.put('commit', NEW);
      expect((await testSet.get('commit')).equals(NEW)).toBe(true);
      for (const drive of testSet.faulty) drive.behave();
      expect((await testSet.get('commit')).equals(NEW)).toBe(true);
    }
    expect(testSet.warnings).toContain('a drive missed a write');
  });

  it('is not acknowledged if too few drives commit, and a read returns the complete old or new object', async () => {
    await testSet.put('torn', OLD);
    misbehave([1, 2], 'commit', { fail: 'drive-faulty' });
    await expect(testSet.put('torn', NEW)).rejects.toMatchObject({ code: 'write-quorum' });
    for (const drive of testSet.faulty) drive.behave();
    const bytes = await testSet.get('torn');
    expect(bytes.equals(OLD) || bytes.equals(NEW)).toBe(true);
    await testSet.put('torn', SMALL);
    expect((await testSet.get('torn')).equals(SMALL)).toBe(true);
  });

  it.each(['writePart', 'closePart', 'stage', 'commit'] as const)(
    'waits for slightly slower drives, so that it survives the next node failure (%s)',
    async (call) => {
      misbehave([0], call, { delayMs: 1200 });
      await testSet.put(`patient-${call}`, NEW);
      for (const drive of testSet.drives)
        expect(parseXlMeta(await drive.readXlMeta(BUCKET, `patient-${call}`, { inline: false })).versions).toHaveLength(
          1,
        );
    },
  );

  it('continues without a hung drive, which still applies the write if it resumes in time', async () => {
    for (const call of ['stage', 'commit'] as const) {
      misbehave([2], call, { hang: true });
      await testSet.put(`hang-${call}`, SMALL);
      await testSet.put(`hang-${call}`, content(901, 4));
      expect((await testSet.get(`hang-${call}`)).equals(content(901, 4))).toBe(true);
      testSet.faulty[2]!.behave();
      await testSet.idle();
      const found = await testSet.drives[2]!.readXlMeta(BUCKET, `hang-${call}`, { inline: true });
      expect(Buffer.from(found).includes(content(901, 4).subarray(460, 900))).toBe(false);
      expect(found.length).toBeGreaterThan(400);
    }
    misbehave([2], 'writePart', { hang: true });
    await testSet.put('hang-write', NEW);
    expect((await testSet.get('hang-write')).equals(NEW)).toBe(true);
  });

  it.each(['a put', 'a deletion'] as const)(
    'does not undo a later change by another server if it is %s that reaches a drive late',
    async (change) => {
      const key = `late-${change}`;
      await testSet.put(key, SMALL);
      misbehave([2], 'stage', { hang: true });
      if (change === 'a put') await testSet.put(key, content(901, 5));
      else await deleteObject(testSet.context, BUCKET, key, { versioning: 'unversioned' });
      // The second server does not know of the first server's queued call, which reaches the drive only now.
      const elsewhere = contextOver({
        ...testSet.context.deployment,
        pools: [poolOf([testSet.drives], testSet.context.deployment.id)],
      });
      const newer = content(902, 6);
      await putObject(elsewhere, BUCKET, key, body(newer), {
        versioning: 'unversioned',
        metaUser: new Map(),
        finalize: finalizeWithMd5,
      });
      for (const set of elsewhere.deployment.pools[0]!.sets) await elsewhere.driveQueues.idle(set.drives);
      testSet.faulty[2]!.behave();
      await testSet.idle();
      const [seen, expected] = await Promise.all(
        [2, 3].map(async (slot) =>
          parseXlMeta(await testSet.drives[slot]!.readXlMeta(BUCKET, key, { inline: false })).versions.map(
            ({ header }) => header.modTimeNs,
          ),
        ),
      );
      expect(seen).toEqual(expected);
      expect((await testSet.get(key)).equals(newer)).toBe(true);
    },
  );

  it('does not block a concurrent change by another server if it reaches a drive late', async () => {
    const litterBefore = leftovers(testSet);
    await testSet.put('overtaken', SMALL);
    misbehave([2], 'stage', { hang: true });
    await testSet.put('overtaken', content(901, 5));
    const drives = testSet.drives.map((drive) => new FaultyDrive(drive).misbehave('commit', { hang: true }));
    const elsewhere = contextOver({
      ...testSet.context.deployment,
      pools: [poolOf([drives], testSet.context.deployment.id)],
    });
    const newer = content(902, 6);
    const newest = putObject(elsewhere, BUCKET, 'overtaken', body(newer), {
      versioning: 'unversioned',
      metaUser: new Map(),
      finalize: finalizeWithMd5,
    });
    await vi.waitFor(() => expect(drives.map(({ counts }) => counts.get('commit'))).toEqual([1, 1, 1, 1]), WAIT_MS);
    testSet.faulty[2]!.behave();
    await testSet.idle();
    for (const drive of drives) drive.behave();
    const { modTimeNs } = await newest;
    for (const set of elsewhere.deployment.pools[0]!.sets) await elsewhere.driveQueues.idle(set.drives);
    const seen = await Promise.all(
      testSet.drives.map(
        async (drive) =>
          parseXlMeta(await drive.readXlMeta(BUCKET, 'overtaken', { inline: false })).versions[0]!.header.modTimeNs,
      ),
    );
    expect(seen).toEqual([modTimeNs, modTimeNs, modTimeNs, modTimeNs]);
    expect(leftovers(testSet)).toEqual(litterBefore);
  });

  it('is not reported as an invalid name if drives find conflicting part files', async () => {
    misbehave([0, 1], 'writePart', { fail: 'file-exists' });
    await expect(testSet.put('in-the-way', NEW)).rejects.toMatchObject({ code: 'write-quorum' });
  });

  it('succeeds with one failed drive and changes nothing with two, if the write is a deletion', async () => {
    await testSet.put('gone', OLD);
    misbehave([0, 3], 'stage', { fail: 'drive-faulty' });
    await expect(deleteObject(testSet.context, BUCKET, 'gone', { versioning: 'unversioned' })).rejects.toMatchObject({
      code: 'write-quorum',
    });
    for (const drive of testSet.faulty) drive.behave();
    expect((await testSet.get('gone')).equals(OLD)).toBe(true);
    misbehave([0], 'stage', { fail: 'drive-faulty' });
    await deleteObject(testSet.context, BUCKET, 'gone', { versioning: 'unversioned' });
    for (const drive of testSet.faulty) drive.behave();
    await expect(testSet.get('gone')).rejects.toMatchObject({ code: 'object-not-found' });
  });

  it('succeeds with one failed drive if it only updates metadata, and later reads return the new metadata', async () => {
    await testSet.put('meta', SMALL);
    misbehave([1], 'stage', { fail: 'drive-faulty' });
    await updateMetadata(testSet.context, BUCKET, 'meta', {}, ({ metaUser, metaSys }) => ({
      metaUser: new Map([...metaUser, ['x-tag', 'new']]),
      metaSys,
    }));
    for (const drive of testSet.faulty) drive.behave();
    expect((await statObject(testSet.context, BUCKET, 'meta', {})).metaUser.get('x-tag')).toBe('new');
    expect((await testSet.get('meta')).equals(SMALL)).toBe(true);
  });
});

describe('a metadata change with one drive offline and one slow', () => {
  const tag = (key: string) =>
    updateMetadata(testSet.context, BUCKET, key, {}, ({ metaUser, metaSys }) => ({
      metaUser: new Map([...metaUser, ['x-tag', 'new']]),
      metaSys,
    }));

  it('waits for the slow drive, which the write quorum needs', async () => {
    await testSet.put('late', SMALL);
    misbehave([1], 'every', { fail: 'drive-not-found' });
    misbehave([2], 'readXlMeta', { delayMs: 1500 });
    await tag('late');
    for (const drive of testSet.faulty) drive.behave();
    expect((await statObject(testSet.context, BUCKET, 'late', {})).metaUser.get('x-tag')).toBe('new');
    expect((await testSet.get('late')).equals(SMALL)).toBe(true);
  });

  it('is refused if the slow drive hangs', async () => {
    await testSet.put('hangs', SMALL);
    misbehave([1], 'every', { fail: 'drive-not-found' });
    misbehave([2], 'every', { hang: true });
    await expect(tag('hangs')).rejects.toMatchObject({ code: 'write-quorum' });
  });
});

describe('a read', () => {
  const pairs = [
    [0, 1],
    [0, 2],
    [1, 3],
    [2, 3],
  ] as const;

  it('returns the object despite any metadata fault on two of four drives', async () => {
    await testSet.put('r/small', SMALL);
    await testSet.put('r/large', NEW);
    const mischiefs = [
      { fail: 'drive-faulty' },
      { fail: 'file-not-found' },
      { flipByte: 40 },
      { flipByte: 300 },
      { cut: 30 },
    ] as const;
    for (const fault of mischiefs) {
      for (const slots of pairs) {
        misbehave(slots, 'readXlMeta', fault);
        expect((await testSet.get('r/small')).equals(SMALL)).toBe(true);
        expect((await testSet.get('r/large')).equals(NEW)).toBe(true);
        for (const drive of testSet.faulty) drive.behave();
      }
    }
  });

  it('returns the object despite any data fault on two of four drives', async () => {
    const bytes = content(3_300_000, 6);
    await testSet.put('r/data', bytes);
    const mischiefs = [
      { fail: 'drive-faulty' },
      { fail: 'file-not-found' },
      { flipByte: 5 },
      { flipByte: 70_000 },
      { cut: 1 },
    ] as const;
    for (const fault of mischiefs) {
      for (const slots of pairs) {
        misbehave(slots, 'readData', fault);
        expect((await testSet.get('r/data')).equals(bytes)).toBe(true);
        const range = { start: 1_048_000, length: 1_049_999 };
        expect(
          (await testSet.get('r/data', { range })).equals(bytes.subarray(range.start, range.start + range.length)),
        ).toBe(true);
        for (const drive of testSet.faulty) drive.behave();
      }
    }
  });

  it('finds intact shards if each drive is damaged in a different block', async () => {
    const bytes = content(4_000_000, 7);
    await testSet.put('r/scattered', bytes);
    // Each drive gets one call to open the part, and then one for each block.
    for (const [slot, drive] of testSet.faulty.entries()) drive.misbehave('readData', { flipByte: 99 }, slot + 2);
    expect((await testSet.get('r/scattered')).equals(bytes)).toBe(true);
  });

  it('does not wait for drives that hang', async () => {
    await testSet.put('r/hang', NEW);
    for (const slots of pairs) {
      misbehave(slots, 'readData', { hang: true });
      misbehave(slots.slice(0, 1), 'readXlMeta', { hang: true });
      expect((await testSet.get('r/hang')).equals(NEW)).toBe(true);
      for (const drive of testSet.faulty) drive.behave();
    }
  });

  it('returns a quorum error, instead of not-found or an older version, if the drives that lack the latest write are known to have missed writes', async () => {
    const [set] = testSet.context.deployment.pools[0]!.sets;
    await testSet.put('behind/changed', OLD);
    testSet.faulty[3]!.pretend('offline');
    await testSet.put('behind/new', SMALL);
    await testSet.put('behind/changed', NEW);
    await testSet.idle();
    testSet.faulty[3]!.behave();
    // Simulate that drive 0 was emptied and then healed while drive 2 was offline.
    for (const key of ['behind/new', 'behind/changed']) {
      rmSync(join(testSet.paths[0]!, BUCKET, key), { recursive: true });
      await testSet.drives[0]!.noteMissed([0], { volume: BUCKET, path: key });
    }
    testSet.faulty[1]!.pretend('offline');
    for (const key of ['behind/new', 'behind/changed']) {
      await expect(testSet.get(key)).rejects.toMatchObject({ code: 'read-quorum', key });
      await expect(agreedVersions(set!, BUCKET, key)).rejects.toMatchObject({ code: 'read-quorum', key });
    }
    testSet.faulty[1]!.behave();
    expect((await testSet.get('behind/new')).equals(SMALL)).toBe(true);
    expect((await testSet.get('behind/changed')).equals(NEW)).toBe(true);
    expect(await agreedVersions(set!, BUCKET, 'behind/new')).toHaveLength(1);
  });

  it('returns a quorum error, never not-found, if too few drives respond', async () => {
    await testSet.put('r/known', SMALL);
    misbehave([0, 1, 2], 'readXlMeta', { fail: 'drive-faulty' });
    await expect(testSet.get('r/known')).rejects.toMatchObject({ code: 'read-quorum' });
    await expect(testSet.get('r/never')).rejects.toMatchObject({ code: 'read-quorum' });
  });

  it('returns a quorum error if one remaining drive missed the write and the other has it', async () => {
    testSet.faulty[0]!.pretend('offline');
    await testSet.put('r/missed', SMALL);
    testSet.faulty[0]!.behave();
    for (const slot of [2, 3]) testSet.faulty[slot]!.pretend('offline');
    await expect(testSet.get('r/missed')).rejects.toMatchObject({ code: 'read-quorum' });
    for (const drive of testSet.faulty) drive.behave();
    expect((await testSet.get('r/missed')).equals(SMALL)).toBe(true);
  });

  it('fails before the first byte where too few drives have the data', async () => {
    await testSet.put('r/few', NEW);
    misbehave([0, 1, 3], 'readData', { fail: 'file-not-found' });
    await expect(openObject(testSet.context, BUCKET, 'r/few', {})).rejects.toMatchObject({ code: 'read-quorum' });
  });

  it('fails midway instead of returning wrong bytes if the drives go offline', async () => {
    const bytes = content(16 * 1024 * 1024);
    await testSet.put('r/midway', bytes);
    const opened = await openObject(testSet.context, BUCKET, 'r/midway', {});
    const chunks: Buffer[] = [];
    const drain = async (): Promise<void> => {
      for await (const chunk of opened.read()) {
        chunks.push(Buffer.from(chunk));
        misbehave([0, 1, 2], 'readData', { fail: 'drive-faulty' });
      }
    };
    await expect(drain()).rejects.toMatchObject({ code: 'read-quorum' });
    const got = Buffer.concat(chunks);
    expect(got.length).toBeGreaterThan(0);
    expect(bytes.subarray(0, got.length).equals(got)).toBe(true);
  });
});

describe('an offline drive', () => {
  it.each([
    [[3], 'is acknowledged'],
    [[1, 2, 3], 'fails'],
  ] as const)(
    'is still asked to discard the part files of a PUT during which it failed: drives %j, the PUT %s',
    async (slots, outcome) => {
      await using own = await TestSet.begin(4);
      async function* chunks(): AsyncGenerator<Uint8Array, void> {
        let sent = 0;
        for await (const chunk of body(NEW).stream) {
          yield chunk;
          if (++sent < 18) continue;
          for (const slot of slots)
            own.faulty[slot]!.misbehave('writePart', { fail: 'drive-faulty' }).pretend('faulty');
        }
      }
      const put = putObject(
        own.context,
        BUCKET,
        'away',
        { ...body(NEW), stream: chunks() },
        { versioning: 'unversioned', metaUser: new Map(), finalize: finalizeWithMd5 },
      );
      if (outcome === 'fails') await expect(put).rejects.toMatchObject({ code: 'write-quorum' });
      else await put;
      await own.idle();
      await vi.waitFor(() => expect(leftovers(own)).toEqual([]), WAIT_MS);
    },
  );

  it('upgrades the parity of new reduced-redundancy objects, and records that in their metadata', async () => {
    testSet.faulty[1]!.pretend('offline');
    const info = await testSet.put('upgraded', NEW, { storageClass: 'REDUCED_REDUNDANCY' });
    expect(info.erasure).toMatchObject({ dataShards: 2, parityShards: 2 });
    expect(Buffer.from(info.metaSys.get('x-minio-internal-erasure-upgraded')!).toString()).toBe('1->2');
    expect(info.metaUser.get('x-amz-storage-class')).toBe('REDUCED_REDUNDANCY');
    expect((await testSet.get('upgraded')).equals(NEW)).toBe(true);
  });

  it('does not affect requests, but two offline drives of four stop writes immediately', async () => {
    testSet.faulty[1]!.pretend('offline');
    await testSet.put('three', NEW);
    testSet.faulty[2]!.pretend('faulty');
    await expect(testSet.put('two', NEW)).rejects.toMatchObject({ code: 'write-quorum' });
    expect((await testSet.get('three')).equals(NEW)).toBe(true);
  });

  it('does not prevent reading a reduced-redundancy object, but a second offline drive of four does', async () => {
    const info = await testSet.put('thin', NEW, { storageClass: 'REDUCED_REDUNDANCY' });
    expect(info.erasure).toMatchObject({ dataShards: 3, parityShards: 1 });
    expect((await testSet.get('thin')).equals(NEW)).toBe(true);
    testSet.faulty[0]!.pretend('offline');
    expect((await testSet.get('thin')).equals(NEW)).toBe(true);
    testSet.faulty[1]!.pretend('offline');
    await expect(testSet.get('thin')).rejects.toMatchObject({ code: 'read-quorum' });
  });
});
