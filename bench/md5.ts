/**
 * MD5 throughput on one core: one body with node:crypto, and one to eight in parallel with the kernel. Reports the
 * total MB/s, in 1 MiB stripes of shared memory, including the copy into the kernel.
 */
import { createHash, randomFillSync } from 'node:crypto';
import { MD5_LANES_MAX, Md5Kernel } from '../src/shared/hash/md5-kernel.js';
import { Md5Lanes } from '../src/shared/hash/md5-lanes.js';
import { Md5Stream } from '../src/shared/hash/md5-stream.js';
import { bestRate } from './best-rate.js';

const CHUNK_SIZE = 1024 * 1024;
/** Enough to exceed the CPU caches. */
const CHUNK_COUNT = 24;

/** Measures and prints; a few seconds. */
export function run(): void {
  const chunks = Array.from({ length: CHUNK_COUNT }, () =>
    randomFillSync(new Uint8Array(new SharedArrayBuffer(CHUNK_SIZE))),
  );
  let next = 0;
  const nextChunk = (): Uint8Array => chunks[next++ % CHUNK_COUNT] ?? new Uint8Array();
  const native = bestRate(CHUNK_SIZE, () => createHash('md5').update(nextChunk()).digest());
  const cells = [`node:crypto ${native.toFixed(0)}`];
  const kernel = Md5Kernel.open();
  for (let count = 1; kernel && count <= MD5_LANES_MAX; count++) {
    const lanes = new Md5Lanes(kernel);
    const streams = Array.from({ length: count }, () => new Md5Stream(kernel));
    const rate = bestRate(count * CHUNK_SIZE, () => {
      for (const stream of streams) lanes.add(stream, nextChunk(), () => undefined);
      while (!lanes.isIdle) lanes.work();
    });
    cells.push(`x${count} ${rate.toFixed(0)}`);
  }
  console.log(`MD5, MB/s on one core: ${cells.join(', ')}`);
}
