/** Which remains of a version count as a loss. A wrong "harmless" lets a heal remove the last trace of a version. */
import { randomUUID } from 'node:crypto';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { survey } from '../../../../src/engine/store/repair/survey.js';
import { diagnose, hasUnreadable, PROBABLY_DELETED } from '../../../../src/engine/store/repair/diagnosis.js';
import { putOf } from '../../../support/contracts/drive-samples.js';
import { BUCKET, content, contextOver, TestSet } from '../../../support/drives/test-set.js';
import { put, TwoPools } from '../pools/two-pools.js';

interface Case {
  /** The slots that another drive has recorded as having missed a change of the key, or of the bucket. */
  readonly behind?: readonly number[];
  readonly behindBucket?: readonly number[];
  readonly rebuilding?: readonly number[];
  /** The slots whose finished rebuild has recorded that it could not heal the key. */
  readonly unhealed?: readonly number[];
  readonly size?: number;
  readonly parity?: number;
  readonly disturb?: (testSet: TestSet) => unknown;
}

/**
 * Each character of `drives` is the state of one drive: `H` holds the version, `-` lacks the version, `B` lacks the
 * bucket, `P` lacks the part file, `C` has corrupt metadata, `O` is offline, `T` times out, `D` denies access, and `S`
 * fails the stat of the part file.
 */
async function diagnosisOf(drives: string, given: Case): Promise<string[]> {
  const [volume, path] = [BUCKET, 'key'];
  await using testSet = await TestSet.begin(drives.length);
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  if (given.parity !== undefined) Object.assign(set, { defaultParity: given.parity });
  await testSet.put(path, content(given.size ?? (drives.includes('P') ? 300_000 : 100)));
  await testSet.idle();
  for (const [slot, drive] of testSet.faulty.entries()) {
    const [state, directory] = [drives[slot], join(testSet.paths[slot]!, volume, path)];
    if (state === '-') rmSync(directory, { recursive: true });
    if (state === 'B') rmSync(join(directory, '..'), { recursive: true });
    if (state === 'P')
      rmSync(
        join(
          directory,
          readdirSync(directory).find((name) => name !== 'xl.meta')!,
          'part.1',
        ),
      );
    if (state === 'C') writeFileSync(join(directory, 'xl.meta'), 'damaged');
    if (state === 'O') drive.pretend('offline');
    if (state === 'T') drive.misbehave('readXlMeta', { fail: 'drive-timeout' });
    if (state === 'D') drive.misbehave('readXlMeta', { fail: 'file-access-denied' });
    if (state === 'S') drive.misbehave('statParts', { fail: 'drive-timeout' });
  }
  const note = (slots: readonly number[] = [], name: string): Promise<void> | false =>
    slots.length > 0 &&
    testSet.drives.find((_, slot) => !slots.includes(slot))!.noteMissed(slots, { volume, path: name });
  await note(given.behind, path);
  await note(given.behindBucket, '');
  for (const slot of given.unhealed ?? []) await testSet.drives[slot]!.noteMissed([slot], { volume, path });
  for (const slot of given.rebuilding ?? []) set.setHealing(set.drives[slot]!, true);
  const subject = { context: testSet.context, set, volume, path };
  const look = await survey(subject, 'normal');
  await given.disturb?.(testSet);
  const found = hasUnreadable(look) ? await diagnose(subject, look) : [];
  return found.map(({ isLost, reason }) => `${isLost ? 'lost' : 'harmless'}: ${reason}`);
}

const onOnly = (counts: string, needed: number): string =>
  `lost: it is on only ${counts} drives, ${needed} are required`;
const DOUBT = ' (or MinIO deleted it while those were offline)';
const LOST = onOnly('1 of 4', 2) + DOUBT;
const DELETED = 'harmless: the drives that still have it missed its deletion';
const UNWRITTEN = 'harmless: its write did not reach a quorum';
const NO_METADATA = 'lost: no drive has readable metadata for it';
const staging = (volume: string, path: string) => async (testSet: TestSet) => {
  if (volume !== BUCKET) await testSet.drives[1]!.makeVolume(volume);
  const transaction = randomUUID();
  await testSet.drives[1]!.stage(transaction, volume, path, putOf({}, 'next'));
  testSet.drives[1]!.abandon(transaction);
};

it.each<[string, Case, string?]>([
  ['HH--', {}],
  ['H---', {}, LOST],
  ['H---', { behind: [0] }, DELETED],
  ['H---', { behindBucket: [0] }, DELETED],
  ['H---', { rebuilding: [0] }, DELETED],
  ['H---', { behind: [1] }, LOST],
  ['H---', { behind: [1, 2] }, UNWRITTEN],
  ['H---', { behind: [1, 2, 3] }, UNWRITTEN],
  ['H---', { rebuilding: [1, 2, 3] }, onOnly('1 of 4', 2)],
  ['H---', { rebuilding: [0, 1, 2, 3] }, onOnly('1 of 4', 2)],
  ['H---', { unhealed: [1, 2, 3] }, onOnly('1 of 4', 2)],
  ['H--C', { behind: [1, 2] }, UNWRITTEN],
  ['H-CC', { behind: [1] }, onOnly('1 of 4', 2)],
  ['H--O', {}],
  ['H--T', {}],
  ['H-OO', {}],
  ['H--D', {}],
  ['H--O', { behind: [0] }, DELETED],
  ['H-OO', { behind: [0] }],
  ['HC--', { behind: [0] }, DELETED],
  ['HCC-', { behind: [0] }, LOST],
  ['CCCC', {}, NO_METADATA],
  ['C---', {}, `lost: ${PROBABLY_DELETED}`],
  ['C---', { behind: [0] }, DELETED],
  ['C---', { behind: [1, 2] }, UNWRITTEN],
  ['CC--', { behind: [0, 1] }, NO_METADATA],
  ['CCCO', {}],
  ['H----O', {}, onOnly('1 of 6', 3) + DOUBT],
  ['HH---O', {}],
  ['HH----', { behind: [0] }, onOnly('2 of 6', 3) + DOUBT],
  ['HH----', { behind: [0, 1] }, DELETED],
  ['HH--', { parity: 1 }, onOnly('2 of 4', 3)],
  ['HH--', { parity: 1, behind: [0, 1] }, onOnly('2 of 4', 3)],
  ['H---', { parity: 1 }, onOnly('1 of 4', 3) + DOUBT],
  ['H---', { parity: 1, size: 0 }, LOST],
  ['HHPP', {}],
  ['HPPP', {}, 'lost: only 1 intact'],
  ['PPPO', {}, 'lost: only 0 intact'],
  ['HPPO', {}],
  ['HPPS', {}],
])(
  'a version with too few shards is diagnosed as lost, unless the heal journals show a missed deletion or an unfinished write: drives %s, %j',
  async (drives, given, expected) => {
    const found = await diagnosisOf(drives, given);
    expect(found.map((text) => text.replace(/(?<=intact).*/, ''))).toEqual(expected === undefined ? [] : [expected]);
  },
);

it.each<[string, Case['disturb'], string[]]>([
  ['a journal is unreadable', ({ faulty }) => faulty[1]!.misbehave('missedBy', { fail: 'drive-timeout' }), []],
  [
    'the last holder stops responding',
    ({ faulty }) => faulty[0]!.misbehave('readXlMeta', { fail: 'drive-timeout' }),
    [],
  ],
  ['a write of the key is unfinished', staging(BUCKET, 'key'), []],
  ['a write of another key is unfinished', staging(BUCKET, 'other'), [LOST]],
  ['a write in another bucket is unfinished', staging('other', 'key'), [LOST]],
])(
  'a version is reported as lost only if all drives and journals can be read and no write of its key is unfinished: %s',
  async (_, disturb, expected) => {
    expect(await diagnosisOf('H---', { disturb: disturb! })).toEqual(expected);
  },
);

it.each([
  ['HB--', []],
  ['H---', [LOST]],
])(
  'the diagnosis of a loss waits for a running bucket deletion only if a drive already lacks the bucket: drives %s',
  async (drives, found) => {
    const disturb = ({ context: { locker }, paths }: TestSet): void => {
      const acquire = locker.acquire.bind(locker);
      vi.spyOn(locker, 'acquire').mockImplementation((...args) => {
        rmSync(join(paths[0]!, BUCKET), { recursive: true });
        return acquire(...args);
      });
    };
    expect(await diagnosisOf(drives, { disturb })).toEqual(found);
  },
);

it.each([
  [4, 0n, 0],
  [4, 1n, 1],
  [6, 0n, 1],
])(
  'a version whose only two copies have different erasure layouts is lost, unless they have the same time and are half of the set: %i drives, %i ns apart',
  async (size, laterNs, count) => {
    await using testSet = await TestSet.begin(size);
    const { context, paths } = testSet;
    const set = context.deployment.pools[0]!.sets[0]!;
    await testSet.put('key', content(100), { origin: { modTimeNs: 10n ** 18n } });
    Object.assign(set, { defaultParity: 1 });
    await testSet.put('other', content(100), { origin: { modTimeNs: 10n ** 18n + laterNs } });
    await testSet.idle();
    for (const path of paths.slice(1)) rmSync(join(path, BUCKET, 'key'), { recursive: true });
    cpSync(join(paths[1]!, BUCKET, 'other'), join(paths[1]!, BUCKET, 'key'), { recursive: true });
    const subject = { context, set, volume: BUCKET, path: 'key' };
    expect(await diagnose(subject, await survey(subject, 'normal'))).toMatchObject(Array(count).fill({ isLost: true }));
  },
);

it.each<[string, boolean, number?]>([
  ['config/config.json', true],
  ['config/iam/users/ann/identity.json', true],
  ['mts/losses/open/record', true],
  ['config/iam/sts/session/identity.json', false],
  ['config/history/entry.kv', false],
  ['mts/jobs/job.json', false],
  [`buckets/${BUCKET}/.metadata.bin`, true, 2],
  [`buckets/${BUCKET}/.metadata.bin`, false, 3],
])(
  'a system document with only one copy left is reported as lost, unless it is disposable or belongs to a deleted bucket: %s, lost: %s',
  async (path, isLost, lacking = 0) => {
    await using testSet = await TestSet.begin(4);
    const [{ context }, volume] = [testSet, '.minio.sys'];
    await testSet.put('document', content(100));
    await testSet.idle();
    cpSync(join(testSet.paths[0]!, BUCKET, 'document'), join(testSet.paths[0]!, volume, path), { recursive: true });
    for (const drive of testSet.paths.slice(0, lacking)) rmSync(join(drive, BUCKET), { recursive: true });
    const subject = { context, set: context.deployment.pools[0]!.sets[0]!, volume, path };
    expect(await diagnose(subject, await survey(subject, 'normal'))).toMatchObject([{ isLost }]);
  },
);

it.each<[string, number]>([
  ['the same version', 0],
  ['an earlier version', 1],
  ['a later version with another ID', 1],
  ['a damaged copy', 1],
])(
  'a version with too few files in one pool is lost unless another pool has the same version intact: the other pool has %s',
  async (copy, count) => {
    await using pools = new TwoPools([1, 1]);
    const first = pools.only(0);
    await pools.store.makeBucket(BUCKET, copy.includes('another ID') ? { versioning: 'enabled' } : {});
    const on = (pool: number): string[] => pools.paths(pool).map((drive) => join(drive, BUCKET, 'key'));
    const write = (store = first): Promise<void> => put(store, 'key', content(300_000)).then(() => store.idle());
    await write();
    if (copy.includes('another ID')) await write(pools.only(1));
    else for (const [slot, directory] of on(0).entries()) cpSync(directory, on(1)[slot]!, { recursive: true });
    if (copy.includes('earlier')) await write();
    if (copy.includes('damaged'))
      for (const directory of on(1).slice(1))
        rmSync(
          join(
            directory,
            readdirSync(directory).find((name) => name !== 'xl.meta')!,
          ),
          { recursive: true },
        );
    for (const directory of on(0).slice(1)) rmSync(directory, { recursive: true });
    const context = contextOver(pools.deployment);
    const subject = { context, set: pools.deployment.pools[0]!.sets[0]!, volume: BUCKET, path: 'key' };
    expect(await diagnose(subject, await survey(subject, 'normal'))).toMatchObject([{ isLost: count === 1 }]);
  },
);
