import fc from 'fast-check';
import { expect, it } from 'vitest';
import { eventText, gapText } from '../../../../../src/shared/health/status/history/sentences.js';
import { CHANGES } from '../../../../../src/shared/health/status/history/words.js';
import { CHINESE_STATUS } from '../../../../../src/shared/health/status/phrases-chinese.js';
import type { HistoryEvent } from '../../../../../src/shared/history/index.js';
import { NOW_MS } from '../../../../support/doubles/admin-responses.js';
import {
  adminEvent,
  deletionEvent,
  jobEvent,
  MINUTE_MS,
  nodeEvent,
  problemEvent,
} from '../../../../support/doubles/history.js';
import { scaled } from '../../../../support/soak.js';

const timeText = (atMs: number): string => `T${(atMs - NOW_MS) / MINUTE_MS}`;
const after = (minutes: number): number => NOW_MS + minutes * MINUTE_MS;
const policy = (access: string): HistoryEvent =>
  adminEvent({ action: 'PutBucketPolicy', bucket: 'photos', details: { public: access } });

it.each<[string, HistoryEvent]>([
  ['ada (10.0.0.7) attached the policy readwrite to the user cleaner', adminEvent()],
  ['ada (10.0.0.7) made the bucket photos public for reading', policy('read')],
  ['ada (10.0.0.7) set a policy without public access on the bucket photos', policy('none')],
  ['ada (10.0.0.7) called AddTier (name COLD)', adminEvent({ action: 'AddTier', details: { name: 'COLD' } })],
  [
    'several users called AddUser, 2,000 times, until T9',
    adminEvent({
      action: 'AddUser',
      user: undefined,
      address: undefined,
      details: {},
      count: 2000,
      isSummed: true,
      endMs: after(9),
    }),
  ],
  ['cleaner (10.0.0.31) deleted 12,408 objects below invoices/2024/, until T7', deletionEvent({ endMs: after(7) })],
  [
    'cleaner (10.0.0.31, access key cron) deleted "invoices/a b", keeping the old versions',
    deletionEvent({ accessKey: 'cron', prefix: 'a b', count: 1, markers: 1 }),
  ],
  [
    'a lifecycle rule deleted 2 objects starting with invoices/20',
    deletionEvent({ service: 'lifecycle', user: 'lifecycle', address: undefined, prefix: '20', count: 2 }),
  ],
  [
    '"a lifecycle rule" force-deleted everything in invoices/2024/',
    deletionEvent({ user: 'a lifecycle rule', address: undefined, isForced: true, count: 1 }),
  ],
  ['ada (10.0.0.7) made various changes, 3 times', adminEvent({ action: '', details: {}, count: 3, isSummed: true })],
  ['store3:9000/mnt/disk2 is offline', problemEvent()],
  [
    'store3:9000/mnt/disk2 was offline for 2 h 4 min: input/output error',
    problemEvent({ endMs: after(124), detail: 'input/output error' }),
  ],
  [
    'store3:9000/mnt/disk2 was slow for at most 5 min',
    problemEvent({ condition: 'slow', endMs: after(5), isEndUnobserved: true }),
  ],
  ['store3:9000/mnt/disk2 was offline, 40 times, until T3', problemEvent({ count: 40, endMs: after(3) })],
  ['store3:9000/mnt/disk2 was offline, 40 times; not resolved', problemEvent({ count: 40 })],
  [
    'n1:9000: its clock is 9 s ahead; lasted 1 d 1 h',
    problemEvent({ subject: 'n1:9000', condition: 'clockAhead', cause: 'its clock is 9 s ahead', endMs: after(1500) }),
  ],
  ['store3:9000 started with mts 0.7.0', nodeEvent()],
  [
    'store3:9000 had ended without a clean stop, after T-5',
    nodeEvent({ action: 'unclean-end', lastSeenMs: after(-5) }),
  ],
  [
    'the rebuild of store3:9000/mnt/disk2 finished in 41 min: 1,200,000 versions, none failed',
    jobEvent({ state: 'completed', endMs: after(41), done: 1_200_000, failed: 0 }),
  ],
  [
    'the decommission job (pool 1) failed after 30 s: no space',
    jobEvent({ jobKind: 'decommission', description: 'pool 1', state: 'failed', endMs: after(0.5), error: 'no space' }),
  ],
])('an event of the history is shown as a sentence, which also has a Chinese translation: %s', (sentence, event) => {
  expect(eventText(event, timeText)).toBe(sentence);
  expect(eventText(event, timeText, CHINESE_STATUS)).toMatch(/\p{Script=Han}/u);
});

const PIECES = [
  ...['\n', '\r', '\t', '\0', '\b', '\u007f', '\u0085', '\u009b', '\u2028', '\u2029', '\u202e', '\u2066', '\u001b[2J'],
  ...[
    '\u001b]0;x\u0007',
    ' ',
    '\u00a0',
    '"',
    '\\',
    '(',
    ')',
    '{user}',
    '$&',
    '__proto__',
    'constructor',
    'id',
    'a',
    '名',
  ],
];
const names = fc.array(fc.constantFrom(...PIECES), { maxLength: 4 }).map((pieces) => pieces.join(''));
const namesFor = <Key extends string>(...keys: Key[]): Record<Key, typeof names> =>
  Object.fromEntries(keys.map((key) => [key, names])) as Record<Key, typeof names>;
const or = (...known: string[]): fc.Arbitrary<string> => fc.oneof(names, fc.constantFrom(...known));
const common = {
  ...namesFor('user', 'address', 'bucket', 'prefix', 'node', 'accessKey'),
  count: fc.constantFrom(1, 5),
  endMs: fc.constantFrom(undefined, after(90)),
};
const actions = fc.record({
  ...common,
  action: or(...Object.keys(CHANGES)),
  details: fc.dictionary(or('user', 'group', 'policy', 'public', 'setting', 'status'), names),
});
const acts = fc.oneof(actions.map(adminEvent), fc.record(common).map(deletionEvent));
const events = fc.oneof(
  acts,
  fc.record({ ...common, ...namesFor('check', 'subject', 'cause', 'detail'), condition: or('slow') }).map(problemEvent),
  fc.record({ ...common, version: names }).map(nodeEvent),
  fc.record({ ...common, ...namesFor('description', 'error'), jobKind: or('heal') }).map(jobEvent),
);

it('no text in an event can start a line, send an escape sequence or reorder the line, in either language', () => {
  const isControl = (code: number): boolean =>
    code < 0x20 || (code >= 0x7f && code < 0xa0) || [0x2028, 0x2029, 0x202e, 0x2066].includes(code);
  const property = fc.property(events, names, fc.constantFrom(undefined, CHINESE_STATUS), (event, reason, texts) => {
    const text = eventText(event, timeText, texts) + gapText({ node: reason, reason }, texts);
    expect([...text].filter((character) => isControl(character.charCodeAt(0)))).toEqual([]);
  });
  fc.assert(property, { numRuns: scaled(1000, 50_000) });
});

it('the first word or quoted string of a line is exactly the user who acted', () => {
  const property = fc.property(acts, (event) => {
    const [first] = /^(?:"(?:[^"\\]|\\.)*"|\S+)/.exec(eventText(event, timeText))!;
    expect(first.startsWith('"') ? JSON.parse(first) : first).toBe(event.user);
  });
  fc.assert(property, { numRuns: scaled(500, 20_000) });
});
