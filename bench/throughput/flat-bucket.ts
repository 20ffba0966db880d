/**
 * List pages of buckets without prefixes, while other clients write to them. The keys that are listed are real objects.
 * The later ones are only directory entries (hard links to empty files), which cost mts the same to read, sort
 * and hold, but need no inode or block.
 */
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { LightClient, makePayload } from '../../src/cli/operations/perf/light-client.js';
import { BenchServer } from '../server.js';
import { median, type BenchContext } from './table.js';

const DRIVES = ['d1', 'd2', 'd3', 'd4'];
const SIZES = { small: 50_000, large: 500_000 };
const MEMORY_KEYS = 1_000_000;
const PAGES = 3;
const REAL_OBJECTS = PAGES * 1000 + 100;
const WRITERS = 4;
const PROBE_PAUSE_MS = 5;
/** ext4 allows 65,000. */
const LINKS_PER_FILE = 50_000;
const PAYLOAD = makePayload(randomBytes(4096));

/** 24 characters, in the order of the index. */
const keyOf = (index: number): string => `object-${String(index).padStart(13, '0')}.bin`;

/** Adds the entries from `first` up to `end` on all drives. */
function addNames(folder: string, bucket: string, first: number, end: number): void {
  for (const drive of DRIVES) {
    const path = (index: number): string => `${folder}/${drive}/${bucket}/${keyOf(index)}`;
    for (let file = first; file < end; file += LINKS_PER_FILE) {
      writeFileSync(path(file), '');
      for (let index = file + 1; index < Math.min(end, file + LINKS_PER_FILE); index++)
        linkSync(path(file), path(index));
    }
  }
}

async function seed(folder: string): Promise<void> {
  {
    await using server = await BenchServer.start(folder);
    const client = new LightClient(server.endpoint);
    for (const bucket of Object.keys(SIZES)) {
      await client.makeBucket(bucket);
      await client.put(bucket, keyOf(0), PAYLOAD);
    }
    client.close();
  }
  for (const [bucket, size] of Object.entries(SIZES)) {
    for (const drive of DRIVES) {
      const object = (index: number): string => join(folder, drive, bucket, keyOf(index));
      for (let index = 1; index < REAL_OBJECTS; index++) {
        mkdirSync(object(index));
        linkSync(join(object(0), 'xl.meta'), join(object(index), 'xl.meta'));
      }
    }
    addNames(folder, bucket, REAL_OBJECTS, size);
  }
  execFileSync('sync');
}

interface Latencies {
  readonly pagesMs: number[];
  slowestOtherMs: number;
}

/** Lists the first pages again and again, beside clients that add keys to the bucket and one that sends HEAD requests. */
async function listUnderLoad(server: BenchServer, bucket: string, durationMs: number, into: Latencies): Promise<void> {
  const done = new AbortController();
  const repeat = async (request: (client: LightClient) => Promise<void>, pauseMs = 0): Promise<void> => {
    const client = new LightClient(server.endpoint);
    try {
      while (!done.signal.aborted) {
        const startMs = performance.now();
        await request(client);
        into.slowestOtherMs = Math.max(into.slowestOtherMs, performance.now() - startMs);
        if (pauseMs > 0) await sleep(pauseMs);
      }
    } finally {
      client.close();
    }
  };
  const list = async (): Promise<void> => {
    const client = new LightClient(server.endpoint);
    const endMs = performance.now() + durationMs;
    try {
      for (let page = 0, token = ''; page < PAGES || performance.now() < endMs; page++) {
        const startMs = performance.now();
        const { keys, next } = await client.list(bucket, '', page % PAGES === 0 ? '' : token);
        into.pagesMs.push(performance.now() - startMs);
        if (keys.length !== 1000) throw new Error(`a page of bucket ${bucket} has ${keys.length} keys instead of 1000`);
        token = next;
      }
    } finally {
      done.abort();
      client.close();
    }
  };
  const put = (client: LightClient): Promise<void> =>
    client.put(bucket, `put-${randomBytes(10).toString('hex')}`, PAYLOAD);
  await Promise.all([
    list(),
    repeat((client) => client.stat(bucket, keyOf(0)), PROBE_PAUSE_MS),
    ...Array.from({ length: WRITERS }, () => repeat(put)),
  ]);
}

const noLatencies = (): Latencies => ({ pagesMs: [], slowestOtherMs: 0 });

/** The large bucket's figures include its first page, for which the directory is read. */
async function compareSizes(
  folder: string,
  minio: string | undefined,
  durationMs: number,
): Promise<Record<keyof typeof SIZES, Latencies>> {
  await using server = await BenchServer.start(folder, minio);
  await listUnderLoad(server, 'small', durationMs / 2, noLatencies());
  const found = { small: noLatencies(), large: noLatencies() };
  for (const bucket of ['large', 'small', 'small', 'large'] as const)
    await listUnderLoad(server, bucket, durationMs / 2, found[bucket]);
  return found;
}

const seconds = (ms = NaN): string => `${(ms / 1000).toFixed(3)} s`;

export async function flatBucket({ table, folder, durationMs, minio }: BenchContext): Promise<void> {
  if (!table.wants('flat-page', 'flat-other', 'memory')) return;
  await seed(folder);
  if (table.wants('flat-page', 'flat-other')) {
    const mts = await compareSizes(folder, undefined, durationMs);
    const other = minio === undefined ? undefined : await compareSizes(folder, minio, durationMs);
    const pages = ({ small, large }: typeof mts): string =>
      `${seconds(median(large.pagesMs))} against ${seconds(median(small.pagesMs))} (first page: ${seconds(large.pagesMs[0])})`;
    table.add('flat-page', {
      mts: pages(mts),
      comparedWith: other && `MinIO: ${pages(other)}`,
      value: median(mts.large.pagesMs) / median(mts.small.pagesMs),
    });
    table.add('flat-other', {
      mts: seconds(mts.large.slowestOtherMs),
      comparedWith: other && `MinIO: ${seconds(other.large.slowestOtherMs)}`,
      value: mts.large.slowestOtherMs / 1000,
    });
  }
  if (table.wants('memory')) {
    addNames(folder, 'large', SIZES.large, MEMORY_KEYS);
    await using server = await BenchServer.start(folder);
    await listUnderLoad(server, 'large', durationMs, noLatencies());
    await listUnderLoad(server, 'large', durationMs, noLatencies());
    table.add('memory', { mts: `${server.peakMb} MB`, comparedWith: undefined, value: server.peakMb });
  }
  // Several times as fast as `fs.rm`.
  await Promise.all(DRIVES.map((drive) => promisify(execFile)('rm', ['-rf', join(folder, drive)])));
}
