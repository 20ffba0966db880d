/**
 * Node stops a thread that reaches its heap limit, but only if the last allocation is small: one of more than 16 MB
 * aborts the whole process. Code that may allocate that much at once checks first that there is room.
 */
import { getHeapStatistics } from 'node:v8';
import { collectGarbage } from '../../shared/base/index.js';
import { outOfMemory, SelectError } from './errors.js';
import { TEXT_LENGTH_MAX } from './limits.js';

const SMALL_BYTES = 8 * 1024 * 1024;
/** The part of the heap limit that belongs to the young generation, and a margin. */
const HEADROOM_BYTES = 48 * 1024 * 1024;
/** Two bytes for each character, and the copies that converting and escaping make. */
const BYTES_PER_CHARACTER = 16;

function hasRoom(bytes: number): boolean {
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used + bytes + HEADROOM_BYTES <= limit;
}

/** @throws SelectError OverMaxQueryMemory */
export function reserve(bytes: number): void {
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

/** Concatenation copies nothing until the result is read, so the check can follow it. */
export function append(text: string, more: string): string {
  const joined = text + more;
  // Checking whenever the length passes a multiple of 64 Ki keeps many small appends cheap.
  if (joined.length >> 16 !== text.length >> 16) reserveText(joined.length);
  return joined;
}
