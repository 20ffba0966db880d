/** Which drives a lookup queries and waits for, and what it concludes from their responses. */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, vi } from 'vitest';

import { hashOrder, type ErasureSet } from '../../../../src/engine/cluster/index.js';
import type { ObjectVersion, XlVersionEntry } from '../../../../src/shared/format/index.js';
import { isLate, markLate } from '../../../../src/engine/store/read/late-drives.js';
import type { Latency } from '../../../../src/engine/store/read/latency.js';
import { agreedVersions } from '../../../../src/engine/store/read/merge-versions.js';
import { findVersion, type VersionQuery } from '../../../../src/engine/store/read/read-version.js';
import {
  erasureOf,
  freeEntry,
  internal,
  markerEntry,
  objectEntry,
  scriptedSet,
  uuid,
  type Held,
  type ScriptedDrive,
} from '../../../support/doubles/scripted-drive.js';

// The clock advances only between event loop turns, so a stalled process cannot make a prompt drive look slow.
beforeEach(() => {
  let nowMs = 0;
  const timer = setInterval(() => (nowMs += 20), 1);
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  return () => {
    clearInterval(timer);
    spy.mockRestore();
  };
});

/** A key whose shards are not in the order of the drive slots. */
const KEY = ['a', 'b', 'c', 'd'].find((key) => hashOrder(`bucket/${key}`, 4)[0] !== 1)!;
const distribution = hashOrder(`bucket/${KEY}`, 4);
/** The drive slots in shard order, so the slots with data shards come first. */
const SLOTS = [1, 2, 3, 4].map((shard) => distribution.indexOf(shard));
const erasure = { ...erasureOf(2, 2), distribution };
const ABSENT = 'file-not-found';

type Holding = Held | ((shard: number, slot: number) => readonly XlVersionEntry[]);
const version =
  (number: number, changes: Partial<ObjectVersion> = {}) =>
  (shard: number): XlVersionEntry[] => [objectEntry(number, { erasure, ...changes }, shard)];
const one = version(1);
const both = (shard: number): XlVersionEntry[] => [...version(2)(shard), ...one(shard)];

/** A lookup of `KEY` on scripted drives. All lists in this class are in shard order, not in slot order. */
class Lookup {
  readonly set: ErasureSet;
  readonly drives: readonly ScriptedDrive[];
  damaged: number[] | undefined;
  samples = 0;

  constructor(...holdings: readonly Holding[]) {
    const held = distribution.map((shard, slot) => {
      const holding = holdings[shard - 1] ?? holdings.at(-1)!;
      return typeof holding === 'function' ? holding(shard, slot) : holding;
    });
    const { set, drives } = scriptedSet(...held);
    [this.set, this.drives] = [set, SLOTS.map((slot) => drives[slot]!)];
  }

  get reads(): string {
    return this.drives.map(({ calls }) => calls.filter((call) => call === 'readXlMeta').length).join('');
  }

  heal(...indexes: number[]): this {
    for (const index of indexes) this.set.setHealing(this.drives[index] as never, true);
    return this;
  }

  /** Drives that are not paused respond before any timer fires. */
  async find(more: Partial<VersionQuery> = {}): Promise<string | undefined> {
    const onDamage = (slots: readonly number[]): void =>
      void (this.damaged = slots.map((slot) => SLOTS.indexOf(slot)).sort());
    const query = {
      set: this.set,
      bucket: 'bucket',
      key: KEY,
      volume: 'bucket',
      path: KEY,
      inline: false,
      onDamage,
    };
    const latency = { lateMs: 5, add: () => this.samples++ } as unknown as Latency;
    const found = await findVersion({ ...query, ...more }, latency);
    return found && `${found.version.modTimeNs}${found.isLatest ? '' : ' (noncurrent)'} on ${found.slots.length}`;
  }
}

describe('a lookup queries', () => {
  it('only the drives of the data shards if they agree, and all drives on request', async () => {
    for (const [more, found, reads] of [
      [{}, '1 on 2', '1100'],
      [{ inline: true }, '1 on 2', '1100'],
      [{ queryAll: true }, '1 on 4', '1111'],
      [{ isForChange: true }, '1 on 4', '1111'],
    ] as const) {
      const lookup = new Lookup(one);
      expect([await lookup.find(more), lookup.reads, lookup.damaged]).toEqual([found, reads, undefined]);
    }
  });

  it('only as many drives as there are data shards at the default parity', async () => {
    const lookup = new Lookup([markerEntry(1)]);
    expect([await lookup.find({ set: { ...lookup.set, defaultParity: 1 } }), lookup.reads]).toEqual(['1 on 3', '1110']);
  });

  it('drives that are offline, slow to respond or being healed only after the others', async () => {
    const [offline, late, healing] = [new Lookup('offline', one), new Lookup(one), new Lookup(one).heal(0)];
    markLate(late.drives[0] as never, new Promise(() => {}));
    for (const lookup of [offline, late, healing])
      expect([await lookup.find(), lookup.reads]).toEqual(['1 on 2', '0110']);
  });

  it.each<[string, Holding[], string | undefined, number[] | undefined]>([
    ['both lack the object', [ABSENT, ABSENT, one], '1 on 2', [0, 1]],
    ['one lacks the bucket', [one, 'volume-not-found', one], '1 on 3', [1]],
    ['one has corrupted metadata', ['metadata-corrupt', one], '1 on 3', [0]],
    ['one fails', ['drive-faulty', one], '1 on 3', undefined],
    ['one lacks an older version', [both, version(2), both], '2 on 4', undefined],
    ['one has older metadata', [version(1, { metaUser: new Map() }), one], '1 on 4', [0]],
    ['one has the shard of another drive', [() => one(2), one], '1 on 4', [0]],
    ['the shards are numbered by slot', [(_, slot) => one(slot + 1)], '1 on 4', undefined],
    [
      'the version needs more drives',
      [version(1, { erasure: { ...erasureOf(3, 1), distribution } })],
      '1 on 4',
      undefined,
    ],
    ['no drive has the object', [ABSENT], undefined, undefined],
  ])(
    'all drives if the first ones that it asks do not settle the result, and reports those that need healing: %s',
    async (_, holdings, found, damaged) => {
      const lookup = new Lookup(...holdings);
      expect([await lookup.find(), lookup.reads, lookup.damaged]).toEqual([found, '1111', damaged]);
    },
  );

  it('a local drive in place of each remote one, if it needs data that is not inline', async () => {
    const readsFor = async (holding: Holding, inline: boolean, remote: number[]): Promise<string> => {
      const lookup = new Lookup(holding);
      for (const index of remote) lookup.drives[index]!.isLocal = false;
      const found = await lookup.find({ inline });
      return `${lookup.reads}: ${found}, ${lookup.samples}`;
    };
    expect(await readsFor(one, true, [0])).toBe('1110: 1 on 2, 3');
    expect(await readsFor(one, true, [0, 2])).toBe('1101: 1 on 2, 3');
    expect(await readsFor(one, false, [0])).toBe('1100: 1 on 2, 2');
    expect(await readsFor(version(1, { metaSys: internal({ 'inline-data': 'true' }) }), true, [0])).toBe(
      '1100: 1 on 2, 2',
    );
  });
});

it('a lookup finds a damaged object even if the caller passes no callback for damage', async () => {
  expect(await new Lookup(ABSENT, one).find({ onDamage: undefined as never })).toBe('1 on 3');
});

it('a lookup by version ID reports whether that version is the latest, ignoring free versions (records of tiered data to delete)', async () => {
  for (const [queryAll, count] of [
    [false, 2],
    [true, 4],
  ] as const) {
    const find = (number: number): Promise<unknown> =>
      new Lookup((shard) => [freeEntry(3), ...both(shard)]).find({ versionId: uuid(number), queryAll });
    expect([await find(2), await find(1)]).toEqual([`2 on ${count}`, `1 (noncurrent) on ${count}`]);
  }
});

describe('a drive that does not respond', () => {
  it.each([false, true])(
    'is marked as slow and not waited for if the other drives settle the result (all drives queried: %s)',
    async (queryAll) => {
      const lookup = new Lookup(one);
      const resume = lookup.drives[0]!.pause('readXlMeta');
      expect([await lookup.find({ queryAll }), lookup.damaged]).toEqual(['1 on 3', undefined]);
      expect(lookup.drives.map((drive) => isLate(drive as never))).toEqual([true, false, false, false]);
      resume();
      await setImmediate();
      expect([lookup.reads, lookup.samples, isLate(lookup.drives[0] as never)]).toEqual(['1111', 3, false]);
    },
  );

  it('is not waited for if the others prove absence', async () => {
    const lookup = new Lookup(ABSENT);
    lookup.drives[3]!.pause('readXlMeta');
    expect(await lookup.find()).toBeUndefined();
  });

  it.each<[string, Holding[], Partial<VersionQuery>, string]>([
    ['it can complete a quorum', [ABSENT, ABSENT, one], {}, '1 on 2'],
    ['a change needs it for a write quorum', [ABSENT, one], { isForChange: true }, '1 on 3'],
  ])('is waited for if a quorum depends on it: %s', async (_, holdings, more, found) => {
    const lookup = new Lookup(...holdings);
    const resume = lookup.drives[3]!.pause('readXlMeta');
    const finding = lookup.find(more);
    while (!isLate(lookup.drives[3] as never)) await sleep(1);
    await setImmediate().then(resume);
    expect(await finding).toBe(found);
  });

  it.each<[Holding[], Partial<VersionQuery>, string]>([
    [[ABSENT, one], { queryAll: true }, '1 on 2'],
    [[one], { isForChange: true }, '1 on 3'],
    [[[markerEntry(1)]], { isForChange: true }, '1 on 3'],
  ])(
    'is not waited for if it is already marked as slow and the quorum does not need it (%#)',
    async (holdings, more, found) => {
      const lookup = new Lookup(...holdings);
      const resume = lookup.drives[3]!.pause('readXlMeta');
      markLate(lookup.drives[3] as never, new Promise(() => {}));
      void setImmediate().then(resume);
      expect(await lookup.find(more)).toBe(found);
    },
  );
});

describe('the conclusion that an object or version is absent', () => {
  const listed = async ({ set }: Lookup): Promise<unknown> =>
    (await agreedVersions(set, 'bucket', KEY)).map(({ header }) => header.modTimeNs);

  it('names the bucket as missing only if half of the drives lack the bucket and none has it', async () => {
    const gone = 'volume-not-found';
    await expect(new Lookup(gone, gone, 'offline').find()).rejects.toMatchObject({ code: 'bucket-not-found' });
    expect(await new Lookup(gone, gone, gone, ABSENT).find()).toBeUndefined();
    expect(await new Lookup(gone, gone, gone, one).find()).toBeUndefined();
  });

  it('does not rely on drives that are offline or being healed', async () => {
    for (const lookup of [new Lookup(ABSENT, 'offline'), new Lookup(ABSENT).heal(0, 1, 2)]) {
      const failure = { code: 'read-quorum', bucket: 'bucket', key: KEY };
      await expect(lookup.find()).rejects.toMatchObject(failure);
      await expect(listed(lookup)).rejects.toMatchObject(failure);
    }
    expect(await listed(new Lookup(ABSENT, ABSENT, 'offline'))).toEqual([]);
  });

  it('becomes a quorum error if a drive that lacks the newer version has missed writes and another drive is offline', async () => {
    const lookup = new Lookup(both, one, 'offline', one);
    expect([await lookup.find(), await listed(lookup)]).toEqual(['1 on 3', [1n]]);
    lookup.drives[1]!.missed = [{ slot: SLOTS[1]!, count: 1, isAll: false, changes: [] }];
    await expect(listed(lookup)).rejects.toMatchObject({ code: 'read-quorum' });
    await expect(lookup.find()).rejects.toMatchObject({ code: 'read-quorum' });
  });
});

it('a lookup reads again while a commit has reached only half of the drives that its version needs', async () => {
  const wide = { versionId: 'null', erasure: { ...erasureOf(3, 1), distribution } };
  const lookup = new Lookup(version(2, wide), version(2, wide), version(1, wide));
  const finding = lookup.find();
  await setImmediate();
  lookup.drives[2]!.held = version(2, wide)(3);
  expect(await finding).toBe('2 on 3');
});
