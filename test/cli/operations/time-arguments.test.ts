import fc from 'fast-check';
import { afterEach, describe, expect, test } from 'vitest';
import { parseDurationMs, UsageError } from '../../../src/shared/base/index.js';
import { parseAgeMs, parseCutoff, parseRewind } from '../../../src/cli/operations/input/time-arguments.js';
import { formatJsonTime, formatLongDuration, formatTime } from '../../../src/cli/views/output/time.js';
import { formatRemaining, formatRoughDuration } from '../../../src/cli/views/output/short-time.js';

const DAY_MS = 86_400_000;
const zone = process.env['TZ'];
afterEach(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

describe('a duration', () => {
  test.each([
    ['7d10h31s', (7 * 86_400 + 10 * 3600 + 31) * 1000],
    ['7d 10h', 7 * DAY_MS + 10 * 3_600_000],
    ['1w', 7 * DAY_MS],
    ['1y', 365 * DAY_MS],
    ['1.5h', 5_400_000],
    ['250ms', 250],
    ['7 days', 7 * DAY_MS],
    ['1 day 2 hours 30 minutes', DAY_MS + 9_000_000],
    ['45 min', 2_700_000],
  ])('is parsed from the text %s', (text, milliseconds) => {
    expect(parseDurationMs(text)).toBe(milliseconds);
  });

  test.each(['', '7', 'd7', '7x', '-1h', '1 month', '7 days ago', '7dogs', 'h'])(
    'is refused if it lacks a number or a known unit, or is negative: %j',
    (text) => {
      expect(parseDurationMs(text)).toBeUndefined();
      expect(() => parseAgeMs(text, '--expire')).toThrow(UsageError);
      expect(() => parseCutoff(text, '--older-than', 0)).toThrow(UsageError);
    },
  );

  test('is accepted in each format in which mts displays durations', () => {
    const seconds = fc.integer({ min: 1, max: 40_000_000 });
    fc.assert(
      fc.property(seconds, (count) => {
        expect(parseDurationMs(formatLongDuration(count * 1000))).toBe(count * 1000);
        expect(parseDurationMs(formatRoughDuration(count * 1000))).toBeGreaterThan(0);
        expect(parseDurationMs(formatRemaining(count * 1000))).toBeGreaterThan(0);
      }),
    );
  });
});

describe('a time', () => {
  test('may be a duration back from now, a day, or a time of a day in the local zone', () => {
    const nowMs = Date.UTC(2026, 10, 22, 19);
    expect(parseRewind('1h', nowMs).getTime()).toBe(nowMs - 3_600_000);
    for (const text of ['2026.11.22', '2026-11-22']) expect(parseRewind(text, 0)).toEqual(new Date(2026, 10, 22));
    for (const text of ['2026.11.22T18:01', '2026-11-22T18:01', '2026-11-22 18:01'])
      expect(parseRewind(text, 0)).toEqual(new Date(2026, 10, 22, 18, 1));
    expect(parseRewind('2026.11.22T18:01:02', 0)).toEqual(new Date(2026, 10, 22, 18, 1, 2));
    expect(parseRewind('2026-11-22T18:01:02+01:00', 0).toISOString()).toBe('2026-11-22T17:01:02.000Z');
    expect(parseRewind('2026-11-22 18:55:35 UTC', 0).toISOString()).toBe('2026-11-22T18:55:35.999Z');
  });

  test.each(['UTC', 'Europe/Berlin', 'America/New_York', 'Asia/Kolkata', 'Asia/Shanghai', 'Australia/Lord_Howe'])(
    'that mts has displayed is parsed back to the same second in the time zone %s',
    (name) => {
      process.env['TZ'] = name;
      const shown = fc.date({ min: new Date('2000-01-01'), max: new Date('2100-01-01'), noInvalidDate: true });
      fc.assert(
        fc.property(shown, (date) => {
          // A listing omits milliseconds, so its time stands for the end of that second.
          const time = new Date(Math.floor(date.getTime() / 1000) * 1000 + 999);
          expect(parseRewind(formatTime(time), 0)).toEqual(time);
          expect(parseRewind(`[${formatTime(time)}]`, 0)).toEqual(time);
          expect(parseRewind(formatJsonTime(date), 0)).toEqual(date);
        }),
      );
    },
  );

  test.each([
    ['01/02/2024', 'unknown format'],
    ['2026-02-30', 'date or time is out of range'],
    ['2026-11-22T25:00', 'date or time is out of range'],
    ['2026-11-22 18:55:35 CST', "CST is not this machine's time zone"],
    ['yesterday', 'unknown format'],
  ])('is refused with the reason if its format, range or time zone is invalid: %s', (text, reason) => {
    process.env['TZ'] = 'Europe/Berlin';
    expect(() => parseRewind(text, 0)).toThrow(reason);
  });
});

test('--older-than and --newer-than take a duration or a time', () => {
  const cutoff = (text: string): string => parseCutoff(text, '--older-than', 86_400_000).toISOString();
  expect(cutoff('12h')).toBe('1970-01-01T12:00:00.000Z');
  expect(cutoff('[2020-01-22 09:57:00 UTC]')).toBe('2020-01-22T09:57:00.000Z');
  expect(() => cutoff('2020-02-30')).toThrow('out of range');
});
