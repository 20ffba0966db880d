import { expect, it } from 'vitest';
import { Changes } from '../../../../src/cli/operations/events/changes.js';

it('the queue of watched changes reports a changed file once it is idle, and a file that keeps changing after five seconds', () => {
  const changes = new Changes(() => {});
  const taken: unknown[] = [];
  changes.add('once', 0);
  for (let nowMs = 0; nowMs <= 6_000; nowMs += 100) {
    changes.add('log', nowMs);
    for (const name of changes.take(nowMs)) taken.push([name, nowMs, changes.isBusy(name)]);
  }
  expect(taken).toEqual([
    ['once', 300, false],
    ['log', 5_000, true],
  ]);
});

it('the queue of watched changes records that events were missed instead of keeping an unbounded number of changed names', () => {
  const changes = new Changes(() => {});
  for (let index = 0; index < 20_000; index += 1) changes.add(String(index), 0);
  expect([changes.take(1_000).length, changes.takeGap(), changes.takeGap()]).toEqual([10_000, true, false]);
});

it('the queue of watched changes wakes its reader at the first change and after missed events, and says how long the reader may wait', () => {
  let wakes = 0;
  const changes = new Changes(() => wakes++);
  const steps = [() => {}, () => changes.add('a', 0), () => changes.add('b', 0), () => changes.addGap()];
  expect(steps.map((step) => (step(), `${wakes} ${changes.waitMs} ${changes.isBusy('a')}`))).toEqual([
    '0 Infinity false',
    '1 300 true',
    '1 300 true',
    '2 0 true',
  ]);
});
