/** What a deletion leaves and reports, under each kind of versioning and with several pools. */
import { expect, it, onTestFinished, vi } from 'vitest';

import { StorageError } from '../../../../src/shared/base/index.js';
import { withLock as lockedMetadata } from '../../../../src/shared/bucket/index.js';
import { decodeVersion, NULL_VERSION_ID, revisionOf, type DeleteMarker } from '../../../../src/shared/format/index.js';
import { objectRef, withLock, type StoreContext } from '../../../../src/engine/store/context.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { keyVersions } from '../../../../src/engine/store/commit/key-versions.js';
import { writeOnlyCopy, type Copy } from '../../../../src/engine/store/write/only-copy.js';
import { putObject } from '../../../../src/engine/store/write/put.js';
import { FaultyDrive } from '../../../support/doubles/faulty-drive.js';
import { internal, uuid } from '../../../support/doubles/scripted-drive.js';
import { FreshDeployment, poolOf } from '../../../support/drives/deployment.js';
import { body, BUCKET, content, contextOver, finalizeWithMd5 } from '../../../support/drives/test-set.js';

type Options = Partial<Parameters<typeof deleteObject>[3]>;
const REF = objectRef(BUCKET, 'key');

/**
 * One drive for each history, as a pool of its own. A history lists the versions of a key, oldest first: `n` is the
 * null version, `o` an object, `l` an object under legal hold, `d` a delete marker and `e` a delete marker of a
 * lifecycle rule. A version's position gives its time and, except for `n`, its ID.
 */
async function storeWith(...histories: string[]) {
  const fresh = new FreshDeployment(histories.length);
  const { id } = fresh.deployment;
  const drives = fresh.drives.map((drive) => new FaultyDrive(drive));
  const warn = vi.fn();
  const context = contextOver({ id, pools: drives.map((drive, index) => poolOf([[drive]], id, index)) }, { warn });
  const alone = drives.map((drive): StoreContext => ({
    ...context,
    deployment: { id, pools: [poolOf([[drive]], id)] },
  }));
  onTestFinished(() => context.driveQueues.idle(drives).then(() => fresh[Symbol.asyncDispose]()));
  for (const [pool, history] of histories.entries()) {
    await drives[pool]!.makeVolume(BUCKET);
    for (const [index, letter] of [...history].entries()) {
      const origin = {
        versionId: letter === 'n' ? NULL_VERSION_ID : uuid(index + 1),
        modTimeNs: BigInt(10 * (index + 1)),
      };
      const metaSys = internal(letter === 'e' ? { 'replication-exempt': 'arn' } : {});
      const metaUser = lockedMetadata(new Map(), letter === 'l' ? { legalHold: 'ON' } : {});
      await ('de'.includes(letter)
        ? deleteObject(alone[pool]!, BUCKET, 'key', { versioning: 'enabled', marker: { ...origin, metaSys } })
        : putObject(alone[pool]!, BUCKET, 'key', body(content(7)), {
            versioning: 'enabled',
            origin,
            metaUser,
            finalize: finalizeWithMd5,
          }));
    }
  }
  /**
   * Lists the remaining versions: `o` for an object and `d` for a delete marker, in upper case for the null version.
   */
  const left = async (): Promise<string> => {
    const all = await Promise.all(alone.map((each) => keyVersions(each, REF)));
    const letterOf = ({ header }: (typeof all)[0][0]): string =>
      (header.type === 'object' ? 'oO' : 'dD')[Number(header.versionId === NULL_VERSION_ID)]!;
    return all.map((versions) => versions.map(letterOf).reverse().join('')).join(' ');
  };
  const remove = (options: Options): Promise<string> =>
    deleteObject(context, BUCKET, 'key', { versioning: 'enabled', ...options }).then(
      ({ isDeleteMarker, versionId, wasMissing }) =>
        [isDeleteMarker && 'marker', versionId && 'id', wasMissing && 'missing'].filter(Boolean).join(' '),
      (error: StorageError) => error.code,
    );
  return { context, drives, warn, left, remove };
}

const [FIRST, SUSPENDED] = [{ versionId: uuid(1) }, { versioning: 'suspended' }] as const;
const LEFT_OUT = { ...SUSPENDED, isLeftOut: () => Promise.resolve(true) };
const between = (modTimeNs: bigint, replacesExpiryMarker = true): Options => ({
  marker: { versionId: uuid(9), modTimeNs },
  replacesExpiryMarker,
});

it.each<[string, Options, string, string, number?]>([
  ['o', {}, 'marker id', 'od'],
  ['od', {}, 'marker id', 'od'],
  ['', {}, 'missing', ''],
  ['n', { versioning: 'unversioned' }, '', '', 7],
  ['', { versioning: 'unversioned' }, 'missing', '', 0],
  ['n ', { versioning: 'unversioned' }, '', ' ', 7],
  ['on', SUSPENDED, 'marker id', 'oD', 7],
  ['n', SUSPENDED, 'marker id', 'D', 7],
  ['n', LEFT_OUT, '', '', 7],
  ['on', LEFT_OUT, 'marker id', 'oD', 7],
  ['oo', FIRST, 'id', 'o', 7],
  ['oo o', FIRST, 'id', 'o ', 7],
  ['d', FIRST, 'marker id', '', 0],
  ['', FIRST, 'id missing', '', 0],
  ['l', FIRST, 'object-locked', 'o'],
  ['l', { marker: { ...FIRST, modTimeNs: 1n } }, 'object-locked', 'o'],
  ['o', { marker: { ...FIRST, modTimeNs: 10n } }, 'marker id', 'd', 7],
  ['o', between(1n), 'marker id', 'do', 0],
  ['eoeeoe', between(35n), 'marker id', 'dodod', 0],
  ['oe', between(15n, false), 'marker id', 'odd', 0],
  ['od', between(15n), 'marker id', 'odd', 0],
])(
  'a deletion adds a delete marker or removes a version as the versioning state and its options require: history "%s" with %o',
  async (histories, options, result, expected, freed) => {
    const { remove, left } = await storeWith(...histories.split(' '));
    const [onRemoved, onAbsent] = [vi.fn(), vi.fn()];
    expect([await remove({ ...options, onRemoved, onAbsent }), await left(), onRemoved.mock.lastCall?.[0]]).toEqual([
      result,
      expected,
      freed,
    ]);
    expect(onAbsent).toHaveBeenCalledTimes(
      Number(histories === expected && result !== 'object-locked' && options.versioning === undefined),
    );
  },
);

it('a deletion checks its precondition against the targeted version, and its delete marker becomes the latest version even if the clock is behind the existing versions', async () => {
  const { context, remove, left } = await storeWith('oo');
  const seen: unknown[] = [];
  const precondition = (current?: { modTimeNs: bigint }): never => {
    seen.push(current?.modTimeNs);
    throw new StorageError('precondition-failed', '');
  };
  for (const options of [{}, FIRST, { marker: { ...FIRST, modTimeNs: 1n } }, between(1n)])
    await remove({ ...options, precondition });
  vi.spyOn(context.clock, 'nextModTimeNs').mockReturnValue(5n);
  expect([seen, await remove({}), await left()]).toEqual([[20n, 10n, 10n, undefined], 'marker id', 'ood']);
});

const TOMBSTONE: DeleteMarker = { kind: 'delete-marker', ...FIRST, modTimeNs: 10n, metaSys: new Map(), isFree: false };

it.each<[string, Options, DeleteMarker | 'remove' | 'keep', string, string, string]>([
  ['o', {}, 'remove', 'marker id', 'od', 'marked'],
  ['o', { isLocal: true }, 'remove', 'marker id', 'od', 'markedLocally'],
  ['od', {}, 'remove', 'marker id', 'od', 'marked discard'],
  ['o', FIRST, 'keep', 'id', 'o', 'deleted'],
  ['o o', FIRST, 'remove', 'id', ' ', 'deleted'],
  ['o', FIRST, TOMBSTONE, 'id', 'd', 'deleted'],
  ['d', FIRST, TOMBSTONE, 'marker id', 'd', 'deleted'],
  ['', FIRST, TOMBSTONE, 'id missing', '', ''],
  ['', { ...FIRST, replicatesIfAbsent: true }, TOMBSTONE, 'id missing', 'd', 'deletedAbsent'],
  ['n', LEFT_OUT, 'remove', '', '', 'recordsDeletions deleted'],
  ['', LEFT_OUT, 'remove', 'missing', '', 'recordsDeletions'],
  ['n', { versioning: 'unversioned' }, 'keep', '', '', ''],
])(
  'in a replicated bucket, the replication recorder is consulted for each deletion and determines whether the version is kept until it is replicated: history "%s" with %o (case %#)',
  async (histories, options, outcome, result, expected, asked) => {
    const { context, remove, left } = await storeWith(...histories.split(' '));
    const calls: string[] = [];
    const answers = {
      deleted: outcome,
      deletedAbsent: outcome,
      recordsDeletions: true,
      marked: undefined,
      markedLocally: undefined,
      discard: undefined,
    };
    const methods = Object.entries(answers).map(([name, answer]) => [
      name,
      (given: unknown) => (calls.push(name), answer ?? given),
    ]);
    expect([
      await remove({ ...options, recorder: Object.fromEntries(methods) as never }),
      await left(),
      calls.join(' '),
    ]).toEqual([result, expected, asked]);
    // Only a delete marker that replaces another one needs a revision number, so that it counts as the newer.
    for (const entry of await keyVersions(context, REF))
      expect(revisionOf(decodeVersion(entry)).isNumbered).toBe(histories === 'd');
  },
);

it('on full drives, a deletion fails only if it must write a delete marker', async () => {
  for (const [history, options, result] of [
    ['', {}, 'missing'],
    ['o', {}, 'storage-full'],
    ['', between(1n), 'storage-full'],
  ] as const) {
    const { drives, remove } = await storeWith(history);
    drives[0]!.misbehave('stage', { fail: 'drive-full' });
    expect(await remove(options)).toBe(result);
  }
});

it.each<[Partial<Copy>, 'readXlMeta' | 'stage' | undefined, boolean, string, number]>([
  [{}, undefined, false, 'o ', 0],
  [{ versionId: undefined }, undefined, false, 'o o', 0],
  [{}, 'stage', false, 'o o', 1],
  [{ staysInPool: true }, 'readXlMeta', false, 'o o', 0],
  [{ staysInPool: true }, 'readXlMeta', true, 'o ', 0],
])(
  'a write removes the older copy of the same version in another pool, and still succeeds if that fails: %j, failing call: %s, decommissioning: %s',
  async (copy, failing, isLeaving, expected, warnings) => {
    const { context, drives, left, warn } = await storeWith('o', 'o');
    if (failing) drives[1]!.misbehave(failing, { fail: 'drive-faulty' });
    const leavingPools = () => Promise.resolve(new Map(isLeaving ? [[0, 'emptying' as const]] : []));
    const set = context.deployment.pools[0]!.sets[0]!;
    const written = await withLock(context, 'key', (lock) =>
      writeOnlyCopy({ ...context, leavingPools }, { ref: REF, set, lock, ...FIRST, ...copy }, () =>
        Promise.resolve('written'),
      ),
    );
    drives[1]!.behave();
    expect([written, await left(), warn.mock.calls.length]).toEqual(['written', expected, warnings]);
  },
);

it('the store moves a write out of a pool whose decommission began meanwhile', async () => {
  const { context, left } = await storeWith('o', '');
  const leavingPools = () => Promise.resolve(new Map([[0, 'emptying' as const]]));
  const set = context.deployment.pools[0]!.sets[0]!;
  await withLock(context, 'key', (lock) =>
    writeOnlyCopy({ ...context, leavingPools }, { ref: REF, set, lock, ...FIRST }, () => Promise.resolve()),
  );
  expect(await left()).toBe(' o');
});
