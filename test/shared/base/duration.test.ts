import { expect, it } from 'vitest';

import { queryDurationMs } from '../../../src/server/admin/calls/streams.js';
import { parseDurationMs, parseGoDurationMs } from '../../../src/shared/base/index.js';
import { durationMs as jobDurationMs } from '../../../src/server/batch/definition/values.js';

const UNIT_MS: Record<string, number> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1e3,
  m: 6e4,
  h: 36e5,
  d: 864e5,
  w: 6048e5,
  y: 31536e6,
};

/** The duration syntax that earlier releases accepted in each context. */
const RELEASED = {
  commandLine:
    /^(\d+(\.\d+)? ?((ns|us|µs|ms|s|m|h|d|w|y)|(sec|min|second|minute|hour|day|week|year)s?)(?![a-z])( (?!$))?)+$/,
  batchJob: /^(0|(\d{1,12}(\.\d{1,9})?(ns|us|ms|s|m|h|d|w))+)$/,
  setting: /^[-+]?(0|((\d+(\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h))+)$/,
  resyncAndEnvironment: /^(\d+(\.\d+)?(ms|s|m|h))+$/,
};

/** How earlier releases parsed durations in the admin API: they added up every number with one of these units. */
function sum(text: string, units = 'ns|us|µs|ms|s|m|h'): number {
  const components = [...text.matchAll(new RegExp(`([\\d.]+) ?(${units})`, 'g'))];
  return components.reduce((ms, [, count, unit]) => ms + Number(count) * UNIT_MS[unit!]!, 0);
}

const SIGNS = ['', '', '', '', '', '-', '+', ' '];
const NUMBERS = ['0', '1', '7', '36', '007', '1.5', '0.25', '.5', '2.', '', '1.2.3', '1234567890123', '0.0123456789'];
const UNITS = [
  ...Object.keys(UNIT_MS),
  'ms',
  's',
  'm',
  'h',
  '',
  'sec',
  'mins',
  ' hours',
  ' day',
  'weeks',
  'month',
  'H',
  's ',
];

function spellings(count: number): string[] {
  let state = 51;
  const pick = <T>(items: readonly T[]): T => items[(state = (state * 48_271) % 0x7fff_ffff) % items.length]!;
  const component = (): string => pick(NUMBERS) + pick(UNITS);
  return Array.from(
    { length: count },
    () => pick(SIGNS) + Array.from({ length: pick([1, 1, 2, 3]) }, component).join(''),
  );
}

const TEXTS = ['', '0', '-0', '7', ...spellings(20_000)];
const anyUnitMs = (text: string): number => sum(text, Object.keys(UNIT_MS).join('|'));

it.each([
  ['commandLine', parseDurationMs, anyUnitMs],
  ['batchJob', jobDurationMs, anyUnitMs],
  ['setting', parseGoDurationMs, (text: string) => (text.startsWith('-') ? -sum(text) : sum(text))],
] as const)(
  'the duration parser accepts and refuses the same texts as earlier releases did in this context: %s',
  (location, parse, valueOf) => {
    expect(TEXTS.filter((text) => RELEASED[location].test(text)).length).toBeGreaterThan(1000);
    expect(TEXTS.filter((text) => parse(text) !== (RELEASED[location].test(text) ? valueOf(text) : undefined))).toEqual(
      [],
    );
  },
);

it('resync ages and environment variables that earlier releases accepted still parse to the same durations', () => {
  const accepted = TEXTS.filter((text) => RELEASED.resyncAndEnvironment.test(text));
  expect(accepted.length).toBeGreaterThan(500);
  expect(accepted.filter((text) => parseGoDurationMs(text) !== sum(text))).toEqual([]);
});

it('durations in admin API queries parse to the same values as in earlier releases', () => {
  const accepted = [
    ...TEXTS.filter((text) => RELEASED.setting.test(text.trim())),
    '5sec',
    '2mins',
    '1hour',
    'soon',
    '',
  ];
  expect(accepted.filter((text) => queryDurationMs(text) !== sum(text))).toEqual([]);
});
