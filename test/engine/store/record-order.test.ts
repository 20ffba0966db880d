import { describe, expect, it } from 'vitest';

import { lockOf, withChangeTime, withLock, type VersionLock } from '../../../src/shared/bucket/index.js';
import {
  decodeVersion,
  encodeVersion,
  revisionOf,
  withRevision,
  type ObjectVersion,
} from '../../../src/shared/format/index.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { decideVersion, type DriveVersions } from '../../../src/engine/store/quorum.js';
import { statObject } from '../../../src/engine/store/get.js';
import { mergeVersions } from '../../../src/engine/store/read/merge-versions.js';
import { versionRecords } from '../../../src/engine/store/replication/version-records.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { setLock } from '../../../src/engine/store/write/set-lock.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { BUCKET, TestSet, content } from '../../support/drives/test-set.js';

const YEAR_2100_MS = 4_102_444_800_000;

const original: ObjectVersion = {
  kind: 'object',
  versionId: '00000000-0000-4000-8000-000000000001',
  modTimeNs: 1000n,
  size: 10,
  dataDir: '00000000-0000-4000-8000-000000000002',
  erasure: { dataShards: 3, parityShards: 3, blockSizeBytes: 1_048_576, distribution: [1, 2, 3, 4, 5, 6] },
  parts: [{ number: 1, size: 10, actualSize: 10 }],
  metaUser: new Map([['etag', 'e']]),
  metaSys: new Map(),
};

/** Changes a version's user metadata as MinIO and earlier releases do, leaving the internal metadata unchanged. */
const tagged = (version: ObjectVersion, tag: string): ObjectVersion => ({
  ...version,
  metaUser: new Map(version.metaUser).set('tag', tag),
});
const locked = (version: ObjectVersion, lock: VersionLock): ObjectVersion => ({
  ...version,
  metaUser: withLock(version.metaUser, { ...lockOf(version.metaUser), ...lock }),
});
const heldAt = (version: ObjectVersion, legalHold: 'ON' | 'OFF', ns: bigint): ObjectVersion => ({
  ...locked(version, { legalHold }),
  metaSys: withChangeTime(version.metaSys, 'legalHold', ns),
});
const numbered = (version: ObjectVersion, number: number, ...replaced: ObjectVersion[]): ObjectVersion =>
  withRevision(version, { number, replaced: replaced.map((one) => revisionOf(one).digest) });

/** The metadata that a read of six drives gives. It must be the same in a listing, and in any order of the drives. */
function chosen(...groups: readonly [ObjectVersion, number][]): ReadonlyMap<string, string> {
  const held = groups.flatMap(([version, count]) =>
    Array.from({ length: count }, (): DriveVersions => [encodeVersion(version, { shardIndex: 1 })]),
  );
  const says = [...held, ...Array.from({ length: 6 - held.length }, () => 'unknown' as const)];
  const results = [says, says.toReversed()].flatMap((order) => {
    const decision = decideVersion(order, undefined);
    const entries = [decision.kind === 'found' ? decision.agreed.entry : undefined, mergeVersions(order)[0]];
    return entries.map((entry) => (decodeVersion(entry!) as ObjectVersion).metaUser);
  });
  for (const result of results) expect(result).toEqual(results[0]);
  return results[0]!;
}

describe('the metadata record that is chosen when drives disagree', () => {
  const first = numbered(locked(original, { legalHold: 'ON' }), 1, original);
  const second = numbered(locked(first, { legalHold: 'OFF' }), 2, original);
  const byOther = locked(first, { legalHold: 'OFF' });

  it.each<[string, ObjectVersion, ObjectVersion]>([
    ['the first change', original, first],
    ['a later change, also if it releases a lock', first, second],
    ['the second change after the original', original, second],
    ['a change by another server after a revision', first, byOther],
    ['a change by another server after a revision that was missed', original, byOther],
    ['a revision after a change by another server', byOther, numbered(tagged(byOther, 'a'), 2, byOther, original)],
  ])('is the later one, however many drives have the earlier one: %s', (_, earlier, later) => {
    for (const [stale, current] of [
      [2, 2],
      [2, 1],
      [5, 1],
      [2, 4],
    ] as const)
      expect(chosen([earlier, stale], [later, current])).toEqual(later.metaUser);
  });

  it('is the one on most drives if a server that does not number its revisions, such as MinIO, changed it without having seen the numbered one', () => {
    const revision = numbered(tagged(original, 'mts'), 1, original);
    expect(chosen([revision, 2], [tagged(original, 'other'), 4]).get('tag')).toBe('other');
  });

  it('has the strongest retention and legal hold of the conflicting records if their order is unknown', () => {
    const retention = { mode: 'COMPLIANCE', untilMs: YEAR_2100_MS } as const;
    const retained = locked(original, { retention });
    const held = locked(original, { legalHold: 'ON' });
    const longer = locked(original, { retention: { mode: 'GOVERNANCE', untilMs: 2 * YEAR_2100_MS } });
    expect(chosen([original, 2], [retained, 2])).toEqual(retained.metaUser);
    expect(chosen([longer, 3], [retained, 1])).toEqual(retained.metaUser);
    expect(lockOf(chosen([held, 3], [retained, 1]))).toEqual({ retention, legalHold: 'ON' });
    expect(chosen([tagged(original, 'a'), 4], [held, 2])).toEqual(tagged(held, 'a').metaUser);
  });

  it('has the legal hold off after MinIO released it only if a majority of drives has the release and it is dated after the hold', () => {
    const holdOf = (...groups: [ObjectVersion, number][]): unknown => lockOf(chosen(...groups)).legalHold;
    const on = heldAt(original, 'ON', 5000n);
    expect(holdOf([on, 2], [heldAt(on, 'OFF', 6000n), 4])).toBe('OFF');
    expect(holdOf([on, 2], [heldAt(on, 'OFF', 6000n), 2])).toBe('ON');
    expect(holdOf([on, 2], [heldAt(on, 'OFF', 4000n), 4])).toBe('ON');
  });
});

describe('metadata changes during successive outages', () => {
  const offline = (testSet: TestSet, ...slots: number[]): void =>
    testSet.faulty.forEach((drive, slot) => (slots.includes(slot) ? drive.pretend('offline') : drive.behave()));

  it('are not undone by an earlier change that failed on drives that were offline since', async () => {
    await using testSet = await TestSet.begin(6);
    const { context } = testSet;
    await testSet.put('key', content(300_000));
    await testSet.idle();
    for (const drive of testSet.faulty.slice(2)) drive.misbehave('commit', { fail: 'drive-faulty' });
    await expect(setLock(context, BUCKET, 'key', {}, { legalHold: 'OFF' })).rejects.toThrow('only 2 of 6');
    await testSet.idle();
    offline(testSet, 0, 1);
    await setLock(context, BUCKET, 'key', {}, { legalHold: 'ON' });
    await testSet.idle();
    offline(testSet, 2, 3);
    const set = context.deployment.pools[0]!.sets[0]!;
    await healObject({ context, set, volume: BUCKET, path: 'key' }, { isDryRun: false, scan: 'normal' });
    offline(testSet, 2, 3, 4);
    expect(lockOf((await statObject(context, BUCKET, 'key', {})).metaUser)).toEqual({ legalHold: 'ON' });
  });

  it('succeed by using drives that were too slow for the preceding lookup if other drives go offline during the change', async () => {
    await using testSet = await TestSet.begin(6);
    const { context, faulty } = testSet;
    await testSet.put('key', content(300_000));
    await testSet.idle();
    for (const drive of faulty.slice(0, 2)) drive.misbehave('readXlMeta', { hang: true }, 1);
    let calls = 0;
    await updateMetadata(context, BUCKET, 'key', {}, (current) => {
      calls++;
      for (const drive of faulty) drive.release();
      offline(testSet, 4, 5);
      return tagged(current, 'new');
    });
    expect(calls).toBe(1);
    expect((await statObject(context, BUCKET, 'key', {})).metaUser.get('tag')).toBe('new');
  });

  it('are also kept for a delete marker, even if two of the drives that stored the change then go offline', async () => {
    await using testSet = await TestSet.begin(6);
    const records = versionRecords(testSet.context);
    await testSet.put('key', content(10), { versioning: 'enabled' });
    const { versionId } = await deleteObject(testSet.context, BUCKET, 'key', { versioning: 'enabled' });
    await testSet.idle();
    offline(testSet, 0, 1);
    const name = 'x-minio-internal-replication-status';
    await records.update(BUCKET, 'key', versionId!, (marker) => ({
      ...marker!,
      metaSys: new Map([[name, Buffer.from('arn=COMPLETED;')]]),
    }));
    await testSet.idle();
    offline(testSet, 2, 3);
    expect(decodeVersion((await records.ofKey(BUCKET, 'key'))[0]!).metaSys.has(name)).toBe(true);
  });
});
