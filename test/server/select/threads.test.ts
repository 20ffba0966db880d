import { expect, it, onTestFinished } from 'vitest';
import { charges } from '../../../src/shared/base/index.js';
import type { SelectRequest, Source } from '../../../src/server/select/index.js';
import { select, type SelectProgress } from '../../../src/server/select/select.js';
import { QueryQueue } from '../../../src/server/select/query-queue.js';
import { JSON_TO_JSON, requestOf, sourceOf } from '../../support/clients/select-query.js';
import { parquetFile } from '../../support/overload/parquet-file.js';
import { until } from '../../support/wait.js';

const MIB = 1024 * 1024;
const COUNT = requestOf('SELECT COUNT(*) FROM S3Object');

function start(queue: QueryQueue, request: SelectRequest, source: Source) {
  const controller = new AbortController();
  const results = select(request, source, { signal: controller.signal, queue, heartbeatMs: 10 });
  return { results, abort: () => controller.abort() };
}

async function textOf(results: AsyncIterable<SelectProgress>): Promise<string> {
  let text = '';
  for await (const { records } of results) text += Buffer.from(records).toString();
  return text;
}

/** An object that never ends. */
function endless(line: string): Source & { isOpen: boolean; readBytes: number } {
  const chunk = Buffer.from(line.repeat(Math.ceil(65_536 / line.length)));
  return {
    size: Number.MAX_SAFE_INTEGER,
    isOpen: false,
    readBytes: 0,
    async *read() {
      this.isOpen = true;
      try {
        for (; ; this.readBytes += chunk.length) yield await Promise.resolve(chunk);
      } finally {
        this.isOpen = false;
      }
    },
  };
}

it('S3 Select sends heartbeats while a query computes or waits, limits the queue, and cancels on disconnect', async () => {
  const queue = new QueryQueue({ running: 1, waiting: 2 });
  const source = endless(`${'a'.repeat(500_000)}\n`);
  // One record takes minutes to match, so only stopping the thread can end this query.
  const slow = start(
    queue,
    requestOf(`SELECT COUNT(*) FROM S3Object WHERE _1 LIKE '%${'_'.repeat(200_000)}b'`),
    source,
  );
  while (source.readBytes < 1_000_000) expect((await slow.results.next()).value).toMatchObject({ isLast: false });
  const leaving = start(queue, COUNT, sourceOf('a\n1\n'));
  const waiting = start(queue, COUNT, sourceOf('a\n1\n2\n'));
  for (const { results } of [leaving, waiting]) expect((await results.next()).value).toMatchObject({ scannedBytes: 0 });
  await expect(textOf(start(queue, COUNT, sourceOf('')).results)).rejects.toMatchObject({ code: 'SlowDown' });
  for (const { abort, results } of [leaving, slow]) {
    abort();
    await expect(textOf(results)).rejects.toMatchObject({ code: 'aborted' });
  }
  expect(source.isOpen).toBe(false);
  expect(await textOf(waiting.results)).toBe('2\n');
});

it('a query pauses while its client does not read, and fails with RequestTimeout if another query is waiting for its thread', async () => {
  const queue = new QueryQueue({ running: 1, stallMs: 200 });
  const source = endless('1,2\n');
  const stalled = start(queue, requestOf('SELECT * FROM S3Object'), source);
  while ((await stalled.results.next()).value?.records.length === 0);
  expect(await textOf(start(queue, COUNT, sourceOf('a\n1\n')).results)).toBe('1\n');
  expect(source.readBytes).toBeLessThan(2_000_000);
  await expect(textOf(stalled.results)).rejects.toMatchObject({ code: 'RequestTimeout' });
});

it('S3 Select survives a query that exceeds the memory limit, a refused query and a failing source', async () => {
  const queue = new QueryQueue({ running: 1, heapMb: 24 });
  const huge = start(
    queue,
    requestOf('SELECT * FROM S3Object', JSON_TO_JSON),
    sourceOf(`{"a":[${'{},'.repeat(1_000_000)}{}]}`, 4_000_000),
  );
  await expect(textOf(huge.results)).rejects.toMatchObject({ code: 'OverMaxQueryMemory' });
  // Without a check, one allocation of this size beyond the limit would abort the process.
  const copies = requestOf(`SELECT [${'UPPER(a),'.repeat(20)} 1] IS NULL FROM S3Object`, JSON_TO_JSON);
  const long = start(queue, copies, sourceOf(`{"a":"€${'x'.repeat(15_000_000)}"}`, 4_000_000));
  await expect(textOf(long.results)).rejects.toMatchObject({ code: 'OverMaxQueryMemory' });
  await expect(textOf(start(queue, requestOf('SELECT'), sourceOf('')).results)).rejects.toThrow('expected a value');
  const failing: Source = {
    size: 100,
    async *read() {
      yield await Promise.resolve(Buffer.from('a\n1\n'));
      throw new Error('the drive failed');
    },
  };
  await expect(textOf(start(queue, COUNT, failing).results)).rejects.toThrow('the drive failed');
  expect(await textOf(start(queue, COUNT, sourceOf('a\n1\n')).results)).toBe('1\n');
});

function limitBuffers(bytes: number): void {
  charges.buffers.max = bytes;
  onTestFinished(() => void (charges.buffers.max = Infinity));
}

it('S3 Select runs queries one at a time if each needs more than the memory budget, and leaves part of the budget for uploads', async () => {
  limitBuffers(48 * MIB);
  const queue = new QueryQueue();
  const file = sourceOf(parquetFile(12, 3), MIB);
  let [readers, readersMax, chargedMax] = [0, 0, 0];
  const source: Source = {
    size: file.size,
    async *read(from, length) {
      readersMax = Math.max(readersMax, ++readers);
      chargedMax = Math.max(chargedMax, charges.buffers.used);
      yield* file.read(from, length);
      readers--;
    },
  };
  const request = requestOf('SELECT * FROM S3Object LIMIT 1', { input: { kind: 'parquet' } });
  const rows = await Promise.all([1, 2, 3].map(() => textOf(start(queue, request, source).results)));
  expect(new Set(rows)).toEqual(new Set([`${'0,'.repeat(11)}0\n`]));
  expect(readersMax).toBe(1);
  expect(chargedMax).toBeLessThan(45 * MIB);
  await until(() => charges.memory.used === 0);
});

it('a query waits until other requests release memory, and is refused if that takes too long', async () => {
  limitBuffers(100 * MIB);
  const queue = new QueryQueue();
  charges.buffers.add(90 * MIB);
  charges.waitMs = 20;
  await expect(textOf(start(queue, COUNT, sourceOf('a\n1\n')).results)).rejects.toMatchObject({
    code: 'out-of-memory',
  });
  charges.waitMs = 600_000;
  const { results } = start(queue, COUNT, sourceOf('a\n1\n'));
  expect((await results.next()).value).toMatchObject({ scannedBytes: 0 });
  charges.buffers.add(-90 * MIB);
  expect(await textOf(results)).toBe('1\n');
});
