/** What the heal of one object reports to its callers and hooks when drives, locks or shards fail. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';

import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import type { ObjectHealOptions } from '../../../../src/engine/store/repair/heal-options.js';
import { removeStale } from '../../../../src/engine/store/heal/remove-stale.js';
import { BUCKET, content, leftovers, TestSet } from '../../../support/drives/test-set.js';
import { ObjectFiles, type Damage } from '../../../support/drives/damage.js';

let testSet: TestSet;
const originals = new Map<string, ObjectFiles>();

beforeAll(async () => {
  testSet = await TestSet.begin(4);
  for (const [key, size] of Object.entries({ empty: 0, inline: 3000, parts: 300_000 })) {
    await testSet.put(key, content(size));
    await testSet.idle();
    originals.set(key, new ObjectFiles(testSet, BUCKET, key));
  }
});
afterAll(() => testSet[Symbol.asyncDispose]());

/** Damages the first drives until the test ends. */
function damaged(key: string, ...damages: readonly Damage[]): ObjectFiles {
  const files = originals.get(key)!;
  damages.forEach((damage, slot) => files.damage(slot, damage));
  onTestFinished(() => {
    for (const drive of testSet.faulty) drive.behave();
    vi.restoreAllMocks();
    files.restore();
    expect(leftovers(testSet)).toEqual([]);
  });
  return files;
}

/** Each item as `OUTCOME: BEFORE>AFTER`, with the first letters of the drives' states. */
async function heal(path: string, options: Partial<ObjectHealOptions> = {}): Promise<string> {
  const { context } = testSet;
  const subject = { context, set: context.deployment.pools[0]!.sets[0]!, volume: BUCKET, path };
  const items = await healObject(subject, { isDryRun: false, scan: 'normal', ...options });
  const states = (item: (typeof items)[0], when: 'before' | 'after'): string =>
    item.drives.map((drive) => drive[when][0]).join('');
  return items.map((item) => `${item.outcome}: ${states(item, 'before')}>${states(item, 'after')}`).join(', ');
}

it.each<[string, Damage[], string, number[]]>([
  ['empty', ['no folder'], 'healed: mooo>oooo', []],
  ['inline', ['no folder', 'flipped xl.meta'], 'healed: mcoo>oooo', []],
  ['parts', ['no xl.meta', 'short part'], 'healed: mcoo>oooo', []],
  ['parts', ['no part', 'no part', 'no part'], 'dangling: mmmo>mmmo', [0, 1, 2]],
])(
  'an object heal repairs missing or corrupt files on as many drives as the parity allows, and reports a version with more damage as dangling: "%s" with %j',
  async (key, damages, expected, changed) => {
    const files = damaged(key, ...damages);
    expect([await heal(key), files.changed()]).toEqual([expected, changed]);
  },
);

it("an object heal that finds bitrot in a source shard repairs that shard too, and reports each drive's state from before the heal", async () => {
  const files = damaged('parts', 'no folder');
  const results: string[] = [];
  for (const slot of [1, 2, 3]) {
    files.restore();
    files.damage(0, 'no folder');
    files.damage(slot, 'flipped part');
    const result = await heal('parts');
    results.push(
      `${result.replace(/m\w+>/, (before) => `m${before.includes('c') ? '+c' : ''}>`)} ${files.changed().length}`,
    );
  }
  // The rebuild needs only two of the three other shards.
  expect(new Set(results.filter((result) => result !== 'healed: m>oooo 1'))).toEqual(new Set(['healed: m+c>oooo 0']));
});

it('a heal locks a healthy object only if the caller expects damage or asks to confirm the outcome', async () => {
  damaged('parts');
  const acquire = vi.spyOn(testSet.context.locker, 'acquire');
  const counts: number[] = [];
  for (const options of [{}, { onRemnant: vi.fn() }, { isLikely: true }, { confirm: vi.fn() }]) {
    expect(await heal('parts', options)).toBe('ok: oooo>oooo');
    counts.push(acquire.mock.calls.length);
  }
  expect(counts).toEqual([0, 0, 1, 2]);
});

it('an object heal names the drives whose metadata or data could not be checked', async () => {
  damaged('parts');
  testSet.faulty[0]!.pretend('offline');
  testSet.faulty[1]!.misbehave('statParts', { fail: 'drive-faulty' });
  const confirm = vi.fn<NonNullable<ObjectHealOptions['confirm']>>();
  await heal('parts', { confirm });
  expect(confirm.mock.calls.map(([, silent]) => [...silent])).toEqual([[0, 1]]);
});

it.each(['writePart', 'stage', 'commit'] as const)(
  'an object heal still repairs the second of two damaged drives if the call %s fails on the first',
  async (call) => {
    const files = damaged('parts', 'no folder', 'no folder');
    testSet.faulty[0]!.misbehave(call, { fail: 'drive-faulty' });
    expect([await heal('parts'), files.changed()]).toEqual(['failed: mmoo>mooo', [0]]);
  },
);

it("an object heal fails if no drive's shard can be read, and rejects if its abort signal has fired", async () => {
  const files = damaged('parts', 'no folder');
  await expect(heal('parts', { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'aborted' });
  for (const drive of testSet.faulty) drive.misbehave('readData', { fail: 'drive-faulty' });
  expect([await heal('parts'), files.changed()]).toEqual(['failed: mooo>mooo', [0]]);
});

it('an object heal creates a missing bucket directory and retries, and does not rewrite intact part files', async () => {
  const files = damaged('parts', 'no xl.meta');
  const { counts } = testSet.faulty[0]!.misbehave('stage', { fail: 'volume-not-found' }, 1);
  counts.clear();
  expect([await heal('parts'), files.changed(), counts.get('makeVolume'), counts.get('writePart')]).toEqual([
    'healed: mooo>oooo',
    [],
    1,
    undefined,
  ]);
});

it('a heal removes a version from the drive that missed its deletion, and reports a failure if that removal fails', async () => {
  const files = damaged('inline', 'no folder', 'no folder', 'no folder');
  testSet.faulty[3]!.misbehave('commit', { fail: 'drive-faulty' }, 1);
  expect([await heal('inline', { onDangling: removeStale }), files.isThere(3)]).toEqual([
    expect.stringMatching(/^failed/),
    true,
  ]);
  expect([await heal('inline', { onDangling: removeStale }), files.isThere(3)]).toEqual([
    expect.stringMatching(/^healed/),
    false,
  ]);
});

it("a heal passes a corrupted xl.meta to its cleanup callback only once the key's last dangling version has been quarantined", async () => {
  const files = damaged('inline', 'no folder', 'no folder');
  writeFileSync(join(files.folders[2]!, 'xl.meta'), 'corrupted');
  const onRemnant = vi.fn<NonNullable<ObjectHealOptions['onRemnant']>>(({ result }) => Promise.resolve(result));
  await heal('inline', { onRemnant, onDangling: ({ result }) => Promise.resolve(result) });
  expect(onRemnant).not.toHaveBeenCalled();
  const onDangling: ObjectHealOptions['onDangling'] = ({ holders }) => {
    for (const slot of holders) rmSync(files.folders[slot]!, { recursive: true });
    return Promise.resolve({ outcome: 'quarantined', reason: 'moved' });
  };
  expect(await heal('inline', { onRemnant, onDangling })).toMatch(/^quarantined: .*, dangling: /);
  await heal('inline', { onRemnant });
  expect(onRemnant.mock.calls.map(([{ holders }]) => holders)).toEqual([[2], [2]]);
});

it('a heal reports a version as dangling only if its data is lost', async () => {
  const files = damaged('parts');
  const onDangling = vi.fn<NonNullable<ObjectHealOptions['onDangling']>>(({ result }) => Promise.resolve(result));
  await heal('parts', { isLikely: true, onDangling });
  expect(onDangling).not.toHaveBeenCalled();
  for (const slot of [0, 1, 2]) files.damage(slot, 'no part');
  await heal('parts', { onDangling });
  expect(onDangling.mock.calls).toMatchObject([[{ holders: [0, 1, 2, 3], isCertain: true }]]);
});
