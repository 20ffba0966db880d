import { expect, it } from 'vitest';
import { mayConcern, ShownEvents } from '../../../../src/cli/operations/cluster/events.js';
import { NOW_MS } from '../../../support/doubles/admin-responses.js';
import { adminEvent, deletionEvent, problemEvent } from '../../../support/doubles/history.js';

it.each([
  ['deletions below it', deletionEvent({ prefix: '2024/01/' }), true],
  ['deletions that are summed under a shorter prefix', deletionEvent({ prefix: '20' }), true],
  ['a forced deletion of a shorter prefix', deletionEvent({ prefix: '20', count: 1, isForced: true }), true],
  ['a change to the bucket', adminEvent({ bucket: 'invoices' }), true],
  ['deletions below another prefix', deletionEvent({ prefix: '2023/' }), false],
  ['the deletion of the single key 20', deletionEvent({ prefix: '20', count: 1 }), false],
])(
  'filtering events by the prefix 2024 keeps exactly those that may affect keys below it: %s',
  (_, event, expected) => {
    expect(mayConcern(event, '2024')).toBe(expected);
  },
);

it('watching events prints the beginning and the end of a problem once each, even if a later poll shows it as open again', () => {
  const shown = new ShownEvents();
  const [open, ended] = [problemEvent(), problemEvent({ endMs: NOW_MS + 1 })];
  const news = [[open], [open], [], [ended], [open], [ended]].flatMap((events) => shown.takeNews(events));
  expect(news).toEqual([open, ended]);
});

it('watching events prints only the increase of a growing count of deletions, even if the count drops because a node is missing', () => {
  const shown = new ShownEvents();
  const news = [10, 10, 25, 15, 25, 26].flatMap((count) => shown.takeNews([deletionEvent({ count, markers: count })]));
  expect(news).toMatchObject([10, 15, 1].map((count) => ({ count, markers: count })));
});

it.each([problemEvent, deletionEvent])(
  'watching events does not print an event again if another node reports it under another ID while the first node is down: %#',
  (eventOf) => {
    const shown = new ShownEvents();
    const whole = eventOf({ id: 'of node 1', endMs: NOW_MS + 9 });
    const part = eventOf({ id: 'of node 2', startMs: NOW_MS + 1, endMs: NOW_MS + 9, count: 1 });
    const next = eventOf({ id: 'next', startMs: NOW_MS + 10, endMs: NOW_MS + 11 });
    const news = [[whole], [part], [part, next], [whole, next]].flatMap((events) => shown.takeNews(events));
    expect(news).toEqual([whole, next]);
  },
);

it('watching events drops old events from its record of what it has printed, but keeps a problem that is still open', () => {
  const shown = new ShownEvents();
  const events = [problemEvent({ id: 'lasting' }), adminEvent({ id: 'old' })];
  shown.takeNews(events);
  shown.forgetBefore(NOW_MS + 1);
  expect(shown.takeNews(events)).toMatchObject([{ id: 'old' }]);
});
