/**
 * Accounts for the memory of an S3 Select query, which runs in a worker thread. The server reserves an amount of memory
 * for each query, called its grant. Before an allocation, the thread calls `charge`, which asks the server for a larger
 * grant if the allocation would exceed the present one.
 *
 * Node stops a thread that reaches its heap limit, but only if the last allocation is small: one of more than 16 MB
 * aborts the whole process. Code that may allocate that much at once first calls `reserve`, which checks that the heap
 * has enough free space.
 */
import { getHeapStatistics } from 'node:v8';
import { collectGarbage, formatSize } from '../../shared/base/index.js';
import { outOfMemory, SelectError } from './errors.js';
import { TEXT_LENGTH_MAX } from './limits.js';

const SMALL_BYTES = 8 * 1024 * 1024;
/** The part of the heap limit that belongs to V8's young generation, plus a safety margin. */
const HEADROOM_BYTES = 48 * 1024 * 1024;
/** Two bytes for each character, and the copies that converting and escaping make. */
const BYTES_PER_CHARACTER = 16;

/** The memory of a thread that its heap statistics leave out. */
const THREAD_OVERHEAD_BYTES = 8 * 1024 * 1024;
/** A query asks for more than it needs, so that it asks rarely. */
const GROWTH_FACTOR = 1.25;
/**
 * `reserve` calls `charge` only for allocations of at least this size. Smaller ones are counted afterwards, because
 * `charge` also runs for each batch of rows and measures the thread's actual memory.
 */
const CHARGED_BYTES_MIN = 1024 * 1024;
/**
 * If an allocation of at least this size exceeds the grant, garbage is collected before more memory is requested. The
 * collection costs little compared with processing that much data, and it often frees enough, such as the previous row
 * group of a Parquet file.
 */
const COLLECTED_BYTES_MIN = 32 * 1024 * 1024;
/**
 * If the process lacks memory for a query that needs at most this fraction of `residentBytesMax`, the query should fit
 * once other requests end. It then fails with SlowDown, so that its client retries.
 */
const RETRYABLE_PART = 1 / 4;

interface Account {
  readonly grant: BigInt64Array;
  readonly residentBytesMax: number;
  readonly ask: (bytes: number) => void;
}

let account: Account | undefined;

/** Sets the account of the query that this thread runs next. */
export function useAccount(next: Account): void {
  account = next;
}

function usedBytes(): number {
  const { total_physical_size: heap, external_memory: buffers } = getHeapStatistics();
  return THREAD_OVERHEAD_BYTES + heap + buffers;
}

/**
 * Blocks until the grant covers the thread's present memory and `bytes` more. If the server cannot grant that much, it
 * terminates this thread, and the call never returns.
 * @throws SelectError OverMaxQueryMemory or SlowDown if the machine or container lacks that memory
 */
export function charge(bytes: number): void {
  if (account === undefined) return;
  const granted = Atomics.load(account.grant, 0);
  if (usedBytes() + bytes <= granted) return;
  if (bytes >= COLLECTED_BYTES_MIN) collectGarbage('full');
  const needed = usedBytes() + bytes;
  if (needed <= granted) return;
  // Ask for no more than the process has left, because growth within a grant is not checked again.
  const spareBytes = spareAfter(bytes, account.residentBytesMax);
  account.ask(Math.ceil(Math.min(needed * GROWTH_FACTOR, needed + spareBytes)));
  while (Atomics.load(account.grant, 0) === granted) Atomics.wait(account.grant, 0, granted);
}

/** The memory that the process has left after it has taken `bytes` more. @throws SelectError if there is none */
function spareAfter(bytes: number, residentBytesMax: number): number {
  const freeBytes = (): number => residentBytesMax - process.memoryUsage.rss();
  if (freeBytes() < bytes) collectGarbage('full');
  const free = freeBytes();
  if (free >= bytes) return free - bytes;
  const needed = usedBytes() + bytes;
  if (needed <= RETRYABLE_PART * residentBytesMax)
    throw new SelectError('SlowDown', 'Other requests hold the memory that the query needs; retry later');
  throw new SelectError(
    'OverMaxQueryMemory',
    `The query needs at least ${formatSize(needed)} of memory, which is more than the server's machine or container ` +
      'has left; select fewer columns, write smaller row groups or records, or give the server more memory',
  );
}

function hasRoom(bytes: number): boolean {
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used + bytes + HEADROOM_BYTES <= limit;
}

/** @throws SelectError OverMaxQueryMemory */
export function reserve(bytes: number): void {
  if (bytes >= CHARGED_BYTES_MIN) charge(bytes);
  if (bytes < SMALL_BYTES || hasRoom(bytes)) return;
  collectGarbage('full');
  if (!hasRoom(bytes)) throw outOfMemory();
}

/** Called before a string of this length is created or converted. */
export function reserveText(length: number): void {
  if (length > TEXT_LENGTH_MAX)
    throw new SelectError('OverMaxRecordSize', `A value or an output row is longer than ${TEXT_LENGTH_MAX} characters`);
  reserve(length * BYTES_PER_CHARACTER);
}

/**
 * Joins two strings and checks that the result fits in memory. V8 copies nothing until the result is read, so it is
 * safe to check after joining.
 */
export function append(text: string, more: string): string {
  const joined = text + more;
  // Checking whenever the length passes a multiple of 64 Ki keeps many small appends cheap.
  if (joined.length >> 16 !== text.length >> 16) reserveText(joined.length);
  return joined;
}
