/** The outcome and the recovery of a transaction whose writer died, and the revision numbers of metadata changes. */
import { describe, expect, it } from 'vitest';

import { silentLog } from '../../../../src/shared/base/index.js';
import { LocalLocker, type ErasureSet } from '../../../../src/engine/cluster/index.js';
import {
  decodeVersion,
  encodeVersion,
  revisionOf,
  withRevision,
  type XlVersionEntry,
} from '../../../../src/shared/format/index.js';
import { completeInterrupted, decideOutcome, isStillNext } from '../../../../src/engine/store/read/interrupted.js';
import { recover } from '../../../../src/engine/store/commit/recovery.js';
import { revisionSteps } from '../../../../src/engine/store/commit/revisions.js';
import {
  freeEntry,
  objectEntry,
  scriptedSet,
  xlMetaOf,
  type Held,
  type ScriptedDrive,
} from '../../../support/doubles/scripted-drive.js';

const [first, second, third] = [objectEntry(1), objectEntry(2), objectEntry(3)];
const [OLD, NEW, ABSENT] = [[first], [second, first], 'file-not-found'] as const;
const NAME = { volume: 'b', path: 'k' };

const staged = (versions: readonly XlVersionEntry[] | Uint8Array): ScriptedDrive['staged'][number] => ({
  id: 't',
  ...NAME,
  state: 'staged',
  xlMeta: versions instanceof Uint8Array ? versions : xlMetaOf(versions),
});

/** The first `count` drives have staged `target`. */
function interrupted(
  target: Parameters<typeof staged>[0],
  count: number,
  ...held: Held[]
): ReturnType<typeof scriptedSet> {
  const scripted = scriptedSet(...held);
  for (const drive of scripted.drives.slice(0, count)) drive.staged = [staged(target)];
  return scripted;
}

it.each<[string, Parameters<typeof interrupted>, string]>([
  ['one other drive shows a new version', [NEW, 1, OLD, NEW, 'offline', 'offline'], 'done'],
  ['one drive shows it below a later one', [NEW, 1, OLD, [third, ...NEW], OLD, OLD], 'done'],
  ['only a drive with its leftovers shows it', [NEW, 2, OLD, NEW, OLD, OLD], 'dropped'],
  ['a drive shows one of its two new versions', [[third, ...NEW], 1, OLD, NEW, OLD, OLD], 'dropped'],
  ['its metadata is unreadable', [Uint8Array.of(1), 1, OLD, 'offline', 'offline', 'offline'], 'dropped'],
  ['a majority has staged or shows a removal', [[], 2, OLD, OLD, ABSENT, OLD], 'done'],
  ['too few have staged or show a removal', [[], 1, OLD, OLD, ABSENT, OLD], 'dropped'],
  ['no drive shows a removal', [[], 3, OLD, OLD, OLD, 'drive-faulty'], 'dropped'],
  ['all drives respond and disagree', [NEW, 1, OLD, ABSENT, ABSENT, [third]], 'dropped'],
  ['a majority agrees beside a stale drive', [NEW, 1, OLD, OLD, OLD, ABSENT, 'offline'], 'dropped'],
  ['an unreadable drive may have it', [NEW, 1, OLD, OLD, ABSENT, 'drive-faulty'], 'open'],
])(
  'recovery completes the change of a dead writer if the drives show that it was committed, drops it if they rule that out, and otherwise waits: %s',
  async (_, scenario, outcome) => {
    const { set, drives } = interrupted(...scenario);
    const leftovers = drives.flatMap((drive) => drive.staged.map((transaction) => ({ drive, transaction })));
    expect(await decideOutcome(set, leftovers as never)).toBe(outcome);
  },
);

const nullAt = (modTimeNs: bigint, size = 10): XlVersionEntry => objectEntry(1, { versionId: 'null', modTimeNs, size });

it.each<[string, Held, readonly XlVersionEntry[] | Uint8Array, boolean]>([
  ['adds a version', OLD, NEW, true],
  ['removes a version', NEW, OLD, true],
  ['overwrites an older null version', [nullAt(1n)], [nullAt(2n)], true],
  ['changes a version in place', [nullAt(2n, 11)], [nullAt(2n)], true],
  ['also exchanges free versions', [freeEntry(8), freeEntry(7), first], [freeEntry(6), freeEntry(5), ...NEW], true],
  ['would overwrite a newer null version', [nullAt(3n)], [nullAt(2n)], false],
  ['would replace another version', OLD, [second], false],
  ['would restore a removed version', ABSENT, NEW, false],
  ['would also remove a later version', NEW, [], false],
  ['meets unreadable metadata', 'metadata-corrupt', OLD, false],
  ['is unreadable', OLD, Uint8Array.of(1), false],
])(
  'recovery commits a staged change only if it cannot undo a later change on that drive: the change %s',
  async (_, held, target, expected) => {
    expect(await isStillNext(scriptedSet(held).set.drives[0]!, staged(target))).toBe(expected);
  },
);

it('a read completes an interrupted commit of its own object, on the drives where the object has not changed since', async () => {
  const { set, drives } = interrupted(NEW, 3, NEW, OLD, [third], OLD);
  const changesAfter = async (name: typeof NAME): Promise<string[]> => {
    await completeInterrupted(set, name);
    return drives.map(({ changes }) => changes);
  };
  expect(await changesAfter(NAME)).toEqual(['', '', '', '']);
  drives[0]!.staged = [{ ...staged(NEW), state: 'committed' }];
  for (const other of [{ volume: 'c' }, { path: 'l' }])
    expect(await changesAfter({ ...NAME, ...other })).toEqual(['', '', '', '']);
  expect(await changesAfter(NAME)).toEqual(['', 'commit traced', '', '']);
});

describe('recovery', () => {
  async function recovered(
    { set, drives }: { set: ErasureSet; drives: ScriptedDrive[] },
    options = {},
  ): Promise<object> {
    const logged: string[] = [];
    const write = (message: string): void => void logged.push(message);
    const context = {
      deployment: { pools: [{ sets: [set] }] },
      locker: new LocalLocker(),
      log: { ...silentLog, info: write, warn: write },
    };
    return { ...(await recover(context as never, options)), changes: drives.map(({ changes }) => changes), logged };
  }
  const RECOVERED = 'recovered interrupted writes';
  const COMPLETED = 'commit, noteMissed 2,3, settle';

  it('completes an interrupted change, and marks the drives that have no staged copy of it for healing', async () => {
    expect(await recovered(interrupted(NEW, 2, OLD, OLD, NEW, 'offline'))).toEqual({
      completed: 1,
      dropped: 0,
      unread: [],
      changes: [COMPLETED, COMPLETED, '', ''],
      logged: [RECOVERED],
    });
    const everywhere = interrupted(NEW, 2, OLD, NEW);
    everywhere.drives[1]!.staged = [{ ...staged(NEW), state: 'committed' }];
    expect(await recovered(everywhere)).toMatchObject({ changes: ['commit, settle', 'settle'] });
  });

  it('drops a change that no drive committed without journaling it, and keeps one that an offline drive may have committed', async () => {
    const dropped = { completed: 0, dropped: 1, changes: ['settle', '', '', ''], logged: [RECOVERED] };
    expect(await recovered(interrupted(NEW, 1, OLD, OLD, OLD, OLD))).toMatchObject(dropped);
    const open = { completed: 0, dropped: 0, changes: ['', '', '', ''], logged: [] };
    expect(await recovered(interrupted(NEW, 1, OLD, OLD, 'offline', 'offline'))).toMatchObject(open);
  });

  it("touches other servers' drives only for transactions that are also staged on a local drive", async () => {
    const scripted = interrupted(NEW, 2, OLD, OLD, NEW, NEW);
    scripted.drives[1]!.isLocal = false;
    scripted.drives[1]!.staged.push({ ...staged(NEW), id: 'other' });
    expect(await recovered(scripted)).toMatchObject({ completed: 1, changes: [COMPLETED, COMPLETED, '', ''] });
    scripted.drives[0]!.staged = [];
    scripted.drives[1]!.calls.length = 0;
    await recovered(scripted);
    expect(scripted.drives[1]!.calls).toEqual([]);
  });

  it.each([
    [{ abandonedMs: 0 }, true],
    [{}, false],
  ])(
    'does not touch a transaction that its writer finished while recovery was waiting for the lock (%j)',
    async (options, isLocal) => {
      const scripted = interrupted(NEW, 1, OLD, NEW);
      scripted.drives[1]!.isLocal = isLocal;
      const lists = [scripted.drives[0]!.staged];
      scripted.drives[0]!.listStaged = () => Promise.resolve(lists.shift() ?? []);
      expect(await recovered(scripted, options)).toMatchObject({ completed: 0, dropped: 0, changes: ['', ''] });
    },
  );

  it('reports a drive whose transactions cannot be listed', async () => {
    const scripted = scriptedSet(OLD, OLD);
    scripted.drives[1]!.failures['listStaged'] = ['drive-faulty'];
    expect(await recovered(scripted)).toMatchObject({ unread: ['d1'], logged: [expect.stringContaining('listing')] });
  });

  it.each([
    ['drive-faulty', [], ['commit', '', '']],
    ['drive-timeout', [1], ['commit, settle', 'noteMissed 0', 'noteMissed 0']],
    ['drive-timeout', [1, 2], ['commit', 'noteMissed 0', 'noteMissed 0']],
  ] as const)(
    'gives up on a drive whose commit fails with %s only once another drive has journaled the missed change',
    async (code, failing, changes) => {
      const scripted = interrupted(NEW, 1, OLD, NEW, NEW, 'offline');
      scripted.drives[0]!.failures['commit'] = [code];
      for (const slot of failing) scripted.drives[slot]!.failures['noteMissed'] = ['drive-full'];
      expect(await recovered(scripted)).toMatchObject({ changes: [...changes, ''] });
    },
  );

  it('does not commit an interrupted change on a drive where the object has changed since, and marks that drive for healing', async () => {
    const changes = ['noteMissed 1, settle', 'noteMissed 0'];
    expect(await recovered(interrupted([nullAt(2n)], 1, [nullAt(3n)], [nullAt(2n)]))).toMatchObject({ changes });
  });
});

describe('the numbered revisions that a metadata change writes', () => {
  const original = decodeVersion(first);
  const next = { ...original, modTimeNs: 9n };
  const numbered = (number: number): XlVersionEntry =>
    number === 0 ? first : encodeVersion(withRevision(original, { number, replaced: ['abc'] }), { shardIndex: 1 });
  const stepsFor = (numbers: (number | undefined)[]): ReturnType<typeof revisionSteps> => {
    const metas = numbers.map((number) =>
      number === undefined ? undefined : { versions: [second, numbered(number)] },
    );
    return revisionSteps({ metas, slots: [0, 1, 2, 3], version: original, set: { size: 4 } } as never, original, next);
  };

  it.each([
    [[0, 0, 0, 0], [1]],
    [[2, 2, 2, 1], [3]],
    [
      [2, 2, 1, 1],
      [2, 3],
    ],
    [
      [2, 2, 2, undefined],
      [3, 4],
    ],
    [
      [2, 1, 1, undefined],
      [2, 3, 4],
    ],
    [
      [0, 0, undefined, undefined],
      [1, 2],
    ],
  ])(
    'start with steps that rewrite the old metadata if drives lag behind, and only the last has the new metadata: drives hold %j, steps %j',
    (held, numbers) => {
      expect(stepsFor(held).map(({ number, version }) => [number, version])).toEqual(
        numbers.map((number) => [number, number === numbers.at(-1) ? next : original]),
      );
    },
  );

  it('record the digests of any unnumbered metadata that they replace', () => {
    expect(new Set(stepsFor([1, 1, 1, 0])[0]!.replaced)).toEqual(new Set([revisionOf(original).digest, 'abc']));
  });
});
