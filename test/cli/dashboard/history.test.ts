import { expect, it } from 'vitest';
import { lineWidth, plainText } from '../../../src/cli/dashboard/line.js';
import { reduce } from '../../../src/cli/dashboard/reducer.js';
import type { HistoryUpdate, State } from '../../../src/cli/dashboard/state.js';
import { eventRow } from '../../../src/cli/views/admin/events.js';
import { dashboard, linesOf } from '../../support/doubles/dashboard-states.js';
import { deletionEvent } from '../../support/doubles/history.js';

const press = (state: State, ...keys: string[]): State =>
  keys.reduce((before, key) => reduce(before, { kind: 'key', key }).state, state);
const update = (state: State, given: HistoryUpdate): State => reduce(state, { kind: 'history', update: given }).state;
const textOf = (state: State): string => linesOf(state).map(plainText).join(' ').replace(/\s+/g, ' ');

const rows = Array.from({ length: 50 }, (_, n) => eventRow(deletionEvent({ id: `${n}`, user: `user${n}` })));
const opened = update(press(dashboard(), 'e'), { rows, warnings: [] });

it('the history view shows each event as a whole sentence at 80x24, and can be scrolled and filtered', () => {
  const sentence = (n: number): string => `objects user${n} (10.0.0.31) deleted 12,408 objects below invoices/2024/`;
  expect(linesOf(opened).map(lineWidth)).toEqual(Array<number>(24).fill(80));
  expect(textOf(opened)).toContain(sentence(0));
  expect(textOf(opened)).not.toContain(sentence(49));
  expect(textOf(press(opened, 'G'))).toContain(sentence(49));
  expect(textOf(press(opened, '/', ...'user33', 'enter')).match(/objects user\d+/g)).toEqual(['objects user33']);
});

it('the history view keeps its events if a refresh fails, and never shows a failure as an empty history', () => {
  const failure = { warnings: ['Unable to get the history'] };
  expect(textOf(update(opened, failure))).toMatch(/Unable to get the history.*user0/);
  expect(textOf(update(press(dashboard(), 'e'), failure))).toMatch(/^(?!.*No events).*Unable to get the history/);
});

it.each(['e', 'escape', '?', 't'])('stops reading the history when %s closes its view', (key) => {
  expect(reduce(opened, { kind: 'key', key }).effects[0]).toEqual({ kind: 'history', isOn: false });
});

it.each([
  [[], 'Forecast: 3 of 7 daily samples'],
  [[{ pool: 0, bytesPerDay: 1, daysLeft: 45.5 }], 'Full in about 45 days'],
  [[{ pool: 0, bytesPerDay: 1, daysLeft: 400 }], 'Full in over a year'],
])(
  'shows in the capacity panel when the cluster will be full, or how many daily samples the forecast still needs: %j',
  (pools, expected) => {
    const cluster = { ...dashboard().value.cluster!, forecast: { samples: 3, pools, buckets: [] } };
    const capacity = { atMs: 0, usedBytes: 1, freeBytes: 1, history: [] };
    expect(textOf(dashboard({ value: { cluster, capacity } }))).toContain(expected);
  },
);
