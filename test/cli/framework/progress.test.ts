import { execFileSync } from 'node:child_process';
import { Readable } from 'node:stream';
import fc from 'fast-check';
import stringWidth from 'string-width';
import { expect, test } from 'vitest';
import { TransferTotals } from '../../../src/cli/operations/index.js';
import { commandText } from '../../../src/cli/framework/command/command-line.js';
import { NO_COLOURS } from '../../../src/cli/views/output/terminal.js';
import { progressFrame } from '../../../src/cli/views/progress/frame.js';
import { StatusMeter, type Run } from '../../../src/cli/views/progress/status.js';

const MIB = 2 ** 20;

function runOf(names: readonly string[]): Run {
  const totals = new TransferTotals(true);
  for (const name of names) {
    totals.plan(100 * MIB);
    totals.activate(name, 100 * MIB);
  }
  return { action: 'copy', noun: 'file', isDryRun: false, totals, startMs: 0, retryCount: 0 };
}

test('the progress display fits a terminal of any size, and has no control characters', () => {
  const name = fc.string({ unit: fc.constantFrom('a', '/', '旅', '👩‍👩‍👧', 'e\u0301', '\n', '\u001b[2J'), size: 'medium' });
  const [width, height] = [fc.integer({ min: 4, max: 220 }), fc.integer({ min: 1, max: 60 })];
  fc.assert(
    fc.property(fc.array(name), width, height, (names, columns, rows) => {
      const run = { ...runOf(names), lastRetry: { atMs: 1, error: new Error(names[0]) } };
      const lines = progressFrame(new StatusMeter(run).measure(5000), columns, rows, NO_COLOURS);
      expect(lines.length).toBeLessThanOrEqual(rows);
      expect(lines.filter((line) => stringWidth(line) >= columns || /\p{Cc}/u.test(line))).toEqual([]);
    }),
  );
});

test('the time left is unknown until everything is counted, and during an outage', () => {
  const run = runOf(['a']);
  const meter = new StatusMeter(run);
  run.totals.movedBytes = 10 * MIB;
  expect(meter.measure(1000)).toMatchObject({ bytesPerSecond: 10 * MIB, fraction: undefined, leftMs: undefined });
  run.totals.endPlan();
  run.totals.movedBytes = 20 * MIB;
  expect(meter.measure(2000).leftMs).toBeCloseTo(8000, -2);
  run.totals.movedBytes = 16 * MIB;
  run.lastRetry = { atMs: 2100, error: new Error('refused') };
  expect(meter.measure(9000)).toMatchObject({ bytesPerSecond: 0, leftMs: undefined, stall: { durationMs: 7000 } });
  run.totals.movedBytes = 17 * MIB;
  expect(meter.measure(10_000).stall).toBeUndefined();
});

test('the progress totals count a file once, even if both the advance listing and the transfer plan report it', async () => {
  const totals = new TransferTotals(true);
  totals.plan(1);
  totals.countAhead(() => Readable.from([{ sizeBytes: 10 }, { sizeBytes: 100 }]));
  totals.plan(10);
  await expect.poll(() => totals.isCounted).toBe(true);
  expect(totals.expected).toEqual({ itemCount: 3, sizeBytes: 111 });
});

test('the printed retry command is quoted so that bash parses the original arguments, and its SSE-C key is redacted', () => {
  const args = ['-a', "it's", '$HOME `id` *', 'a\nb\\\u001b1\u0085', '旅 行', '', '~'];
  const flags = [
    { name: 'remove', value: false },
    { name: 'enc-c', value: 'a/b=secret' },
  ];
  const script = `mts() { printf '%s\\0' "$@"; }; ${commandText('cp', { flags, args })}`;
  const words = String(execFileSync('bash', ['-c', script])).split('\0');
  expect(words).toEqual(['cp', '--remove=false', '--enc-c', 'REDACTED', '--', ...args, '']);
});
