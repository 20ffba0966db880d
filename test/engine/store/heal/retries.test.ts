import { describe, expect, it } from 'vitest';

import { LocalLocker } from '../../../../src/engine/cluster/index.js';
import { StorageError, silentLog } from '../../../../src/shared/base/index.js';
import { DriveProblems } from '../../../../src/engine/store/heal/drive-problems.js';
import { HealQueue } from '../../../../src/engine/store/repair/heal-queue.js';
import { Journal } from '../../../../src/engine/store/heal/journal.js';
import { Retries } from '../../../../src/engine/store/heal/retries.js';
import { BUCKET, TestSet } from '../../../support/drives/test-set.js';

/** Returns the numbers of the rounds in which a heal that always fails is attempted. */
function triesOf(retries: Retries, rounds: number): number[] {
  const tries: number[] = [];
  for (let round = 1; round <= rounds; round++) {
    retries.nextRound('');
    if (!retries.isDue('a')) continue;
    tries.push(round);
    retries.failed('a');
  }
  return tries;
}

describe('a heal that fails repeatedly', () => {
  it('is retried with growing delays, but never abandoned', () => {
    expect(triesOf(new Retries(), 260)).toEqual([1, 2, 4, 8, 16, 32, 64, 124, 184, 244]);
  });

  it('resets its delay after a success, and is retried immediately when conditions change', () => {
    const retries = new Retries();
    triesOf(retries, 70);
    retries.succeeded('a');
    expect(triesOf(retries, 4)).toEqual([1, 2, 4]);
    expect(retries.isDue('a')).toBe(false);
    retries.nextRound('a drive is back');
    expect(retries.isDue('a')).toBe(true);
  });

  it('is no longer tracked for retries once its object does not need a heal any more', () => {
    const retries = new Retries();
    for (const name of ['a', 'b']) retries.failed(name);
    retries.retain(new Map([['b', {}]]));
    expect(retries.count).toBe(1);
  });
});

describe('the journal', () => {
  it('backs off from an object that cannot be healed, and heals the others meanwhile', async () => {
    await using testSet = await TestSet.begin(4);
    const tried = new Map<string, number[]>();
    let round = 0;
    const journal = new Journal({
      problems: new DriveProblems(silentLog),
      deployment: testSet.context.deployment,
      queue: new HealQueue(4),
      locker: new LocalLocker(),
      log: silentLog,
      heal: async ({ path }, confirm) => {
        tried.set(path, [...(tried.get(path) ?? []), round]);
        if (path === 'broken') throw new StorageError('read-quorum', 'too few drives have it');
        await confirm([{ outcome: 'ok', drives: [] } as never], new Set());
      },
      healWholeDrive: () => Promise.resolve(true),
    });
    const note = (path: string): Promise<void> => testSet.drives[0]!.noteMissed([2], { volume: BUCKET, path });
    const rounds = async (count: number): Promise<void> => {
      for (const last = round + count; round < last;) {
        round++;
        await journal.round(new AbortController().signal);
      }
    };
    await note('broken');
    await rounds(20);
    expect(tried.get('broken')).toEqual([1, 2, 4, 8, 16]);
    await note('whole');
    await rounds(1);
    expect(tried.get('whole')).toEqual([21]);
    expect((await journal.status())[0]?.drives[0]?.missed).toBe(1);

    testSet.faulty[1]!.pretend('offline');
    await rounds(2);
    testSet.faulty[1]!.pretend(undefined);
    await rounds(1);
    expect(tried.get('broken')).toEqual([1, 2, 4, 8, 16, 22, 23, 24]);
  });
});
