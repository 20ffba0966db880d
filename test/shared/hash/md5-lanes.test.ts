import { createHash, randomFillSync } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MD5_LANES_MAX, Md5Kernel } from '../../../src/shared/hash/md5-kernel.js';
import { Md5Lanes } from '../../../src/shared/hash/md5-lanes.js';
import { Md5Stream } from '../../../src/shared/hash/md5-stream.js';
import { scaled } from '../../support/soak.js';

const kernel = Md5Kernel.open()!;
const source = randomFillSync(Buffer.from(new SharedArrayBuffer(1024 * 1024)));

function md5(data: Uint8Array): string {
  return createHash('md5').update(data).digest('hex');
}

function bytes(length: number, at = 0): Uint8Array {
  return source.subarray(at, at + length);
}

/** Runs the lanes until all added chunks are hashed. */
function workOff(lanes: Md5Lanes): void {
  for (let step = 0; !lanes.isIdle; step++) lanes.work(3 - (step % 3));
}

/** The digests of bodies, each in one chunk, hashed side by side. */
function sideBySide(bodies: readonly Uint8Array[]): string[] {
  const lanes = new Md5Lanes(kernel);
  const streams = bodies.map(() => new Md5Stream(kernel));
  streams.forEach((stream, i) => lanes.add(stream, bodies[i]!, () => undefined));
  workOff(lanes);
  return streams.map((stream) => Buffer.from(stream.finish()).toString('hex'));
}

describe('one round of hashing several MD5 streams side by side', () => {
  /** The first stream starts two windows before the others. Returns the windows that each has left after the call. */
  function windowsLeft(chunkWindows: readonly number[], windowCount: number): number[] {
    const lanes = new Md5Lanes(kernel);
    const streams = chunkWindows.map((windows, index) => {
      const stream = new Md5Stream(kernel);
      lanes.add(stream, bytes(windows * kernel.windowSize), () => undefined);
      if (index === 0) lanes.work(2);
      return stream;
    });
    lanes.work(windowCount);
    return streams.map((stream) => stream.bytes.length / kernel.windowSize);
  }

  it('finishes the chunks of three streams if they have the same size, even though one stream started earlier', () =>
    expect(windowsLeft([4, 4, 4], 16)).toEqual([0, 0, 0]));
  it('stops when the shortest chunk ends if the chunks have different sizes, so that no MD5 lane runs idle', () =>
    expect(windowsLeft([4, 4, 9], 16)).toEqual([0, 2, 7]));
  it('hashes no more pieces of input (windows) than its limit allows, and leaves the rest for the next call', () =>
    expect(windowsLeft([4, 4, 4], 3)).toEqual([0, 1, 1]));
});

describe('MD5 in SIMD lanes', () => {
  it('is that of node:crypto for every length up to four blocks', () => {
    const bodies = Array.from({ length: 257 }, (_, length) => bytes(length, length));
    expect(bodies.map((body) => sideBySide([body])[0])).toEqual(bodies.map(md5));
    expect(sideBySide(bodies)).toEqual(bodies.map(md5));
  });

  it.each(Array.from({ length: MD5_LANES_MAX + 1 }, (_, i) => i + 1))(
    'matches node:crypto for %i bodies whose lengths are near a multiple of the input window size',
    (count) => {
      for (const windows of [1, 2, 4, 5]) {
        for (const more of [-65, -64, -1, 0, 1, 55, 56, 64]) {
          const bodies = Array.from({ length: count }, (_, i) => bytes(windows * kernel.windowSize + more, i * 1001));
          expect(sideBySide(bodies)).toEqual(bodies.map(md5));
        }
      }
    },
  );

  it('is correct for a body above 512 MiB, whose length in bits does not fit into 32 bits', { tags: ['long'] }, () => {
    const chunk = bytes(1024 * 1024);
    const stream = new Md5Stream(kernel);
    const hash = createHash('md5');
    const lanes = new Md5Lanes(kernel);
    for (let mib = 0; mib < 513; mib++) {
      hash.update(chunk);
      lanes.add(stream, chunk, () => undefined);
      workOff(lanes);
    }
    expect(Buffer.from(stream.finish()).toString('hex')).toBe(hash.digest('hex'));
  });

  /** A random event for the numbered body: it gets a chunk or is abandoned, or the kernel runs for a while. */
  const chunk = fc.record({
    body: fc.nat(19),
    length: fc.oneof(fc.nat(200), fc.constantFrom(64, 4096, 16_384, 65_536), fc.nat(150_000)),
  });
  const event = fc.oneof(
    { weight: 6, arbitrary: chunk },
    { weight: 3, arbitrary: fc.constant('work') },
    { weight: 1, arbitrary: fc.record({ dropped: fc.nat(19) }) },
  );

  it('is that of node:crypto for bodies that begin, end and are abandoned at any time', () => {
    fc.assert(
      fc.property(fc.array(event, { maxLength: 80 }), fc.nat(1000), (events, seed) => {
        const lanes = new Md5Lanes(kernel);
        const bodies = Array.from({ length: 20 }, () => ({
          stream: new Md5Stream(kernel),
          hash: createHash('md5'),
          added: 0,
          done: [] as number[],
          isDropped: false,
        }));
        for (const [i, happening] of events.entries()) {
          if (happening === 'work') {
            lanes.work();
          } else if ('dropped' in happening) {
            const body = bodies[happening.dropped]!;
            lanes.drop(body.stream);
            body.isDropped = true;
            expect(body.done).toHaveLength(body.added);
          } else {
            const body = bodies[happening.body]!;
            if (body.isDropped) continue;
            const data = bytes(happening.length, seed + i * 1009);
            body.hash.update(data);
            const number = body.added++;
            lanes.add(body.stream, data, () => body.done.push(number));
          }
        }
        workOff(lanes);
        for (const { stream, hash, added, done, isDropped } of bodies) {
          expect(done).toEqual(Array.from({ length: added }, (_, i) => i));
          if (!isDropped) expect(Buffer.from(stream.finish()).toString('hex')).toBe(hash.digest('hex'));
        }
      }),
      { numRuns: scaled(50, 150) },
    );
  });

  it('gives every body a turn when there are more bodies than MD5 lanes', () => {
    const lanes = new Md5Lanes(kernel);
    const served = new Set<number>();
    for (let body = 0; body < 2 * MD5_LANES_MAX; body++) {
      const stream = new Md5Stream(kernel);
      for (let count = 0; count < 3; count++) lanes.add(stream, bytes(640), () => served.add(body));
    }
    lanes.work();
    expect(served.size).toBe(MD5_LANES_MAX);
    lanes.work();
    expect(served.size).toBe(2 * MD5_LANES_MAX);
  });

  it('does not let a large body delay the others', () => {
    const lanes = new Md5Lanes(kernel);
    const done: string[] = [];
    const large = new Md5Stream(kernel);
    for (let i = 0; i < 3; i++) lanes.add(large, bytes(1024 * 1024), () => done.push('large'));
    lanes.add(new Md5Stream(kernel), bytes(1000), () => done.push('small'));
    lanes.work();
    expect(done).toEqual(['small']);
    workOff(lanes);
    expect(done).toEqual(['small', 'large', 'large', 'large']);
  });
});
