/**
 * MD5 (RFC 1321) of one, up to four or up to eight streams at a time. With 128-bit SIMD, each of MD5's steps runs for
 * four streams in the time of one.
 *
 * Each step depends on the previous one, so one vector of four lanes leaves most of the CPU idle. `hash8` therefore
 * alternates between the steps of two vectors, which the CPU can execute in parallel. V8 reorders code without side
 * effects, and would put the steps of one vector too far ahead of the other's for that; `keepOrder` prevents it.
 */

/** The size of a window, which is one stream's input buffer. One call hashes at most this many bytes of each stream. */
export const windowSize: i32 = 65536;
/** Distance between windows, chosen so that equal offsets in them do not map to the same L1 cache line. */
export const windowStride: i32 = 65536 + 320;
/** The windows of the eight streams. */
export const windows: usize = memory.data(8 * 65856, 16);
/** The states: for each of the words A, B, C, D, the eight streams' words. */
export const states: usize = memory.data(128, 32);

/**
 * The words of a block: 32 bytes each, of which the first half belongs to streams 0 to 3, the second to streams 4 to 7. The first eleven
 * words are repeated at the end, so that rounds that begin in the middle of a block need not wrap around.
 */
const words: usize = memory.data(27 * 32, 32);

/** The target of `keepOrder`'s stores. It is never read. */
const sink: usize = memory.data(32, 16);

/** MD5's constant for each step i: floor(2^32 * |sin(i + 1)|). From step 48 on, 1 is subtracted; see `stepI`. */
const sines: usize = memory.data<u32>([
  0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
  0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
  0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
  0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
  0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
  0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
  0xf4292243, 0x432aff96, 0xab9423a6, 0xfc93a038, 0x655b59c2, 0x8f0ccc91, 0xffeff47c, 0x85845dd0,
  0x6fa87e4e, 0xfe2ce6df, 0xa3014313, 0x4e0811a0, 0xf7537e81, 0xbd3af234, 0x2ad7d2ba, 0xeb86d390,
]);

// In the following operations, T is a word of one stream (i32) or one word each of four streams (v128).

// @ts-ignore: decorators of functions are AssemblyScript's
@inline
function add<T>(x: T, y: T): T {
  if (isVector<T>()) return i32x4.add(x, y);
  return x + y;
}

// @ts-ignore
@inline
function subtract<T>(x: T, y: T): T {
  if (isVector<T>()) return i32x4.sub(x, y);
  return x - y;
}

// @ts-ignore
@inline
function and<T>(x: T, y: T): T {
  if (isVector<T>()) return v128.and(x, y);
  return x & y;
}

// @ts-ignore
@inline
function andNot<T>(x: T, y: T): T {
  if (isVector<T>()) return v128.andnot(x, y);
  return x & ~y;
}

// @ts-ignore
@inline
function xor<T>(x: T, y: T): T {
  if (isVector<T>()) return v128.xor(x, y);
  return x ^ y;
}

// @ts-ignore
@inline
function turn<T>(x: T, bits: i32): T {
  if (isVector<T>()) return v128.or(i32x4.shl(x, bits), i32x4.shr_u(x, 32 - bits));
  return rotl<i32>(x, bits);
}

// The four kinds of steps. `word` is the block's word plus the step's constant from `sines`.

// @ts-ignore
@inline
function stepF<T>(a: T, b: T, c: T, d: T, word: T, bits: i32): T {
  return add(b, turn(add(add(a, word), xor(d, and(b, xor(c, d)))), bits));
}

/**
 * G is (b & d) | (c & ~d). The two terms share no bits, so they can be added separately. Only b & d then has to wait
 * for b, the result of the previous step.
 */
// @ts-ignore
@inline
function stepG<T>(a: T, b: T, c: T, d: T, word: T, bits: i32): T {
  return add(b, turn(add(add(add(a, word), andNot(c, d)), and(b, d)), bits));
}

// @ts-ignore
@inline
function stepH<T>(a: T, b: T, c: T, d: T, word: T, bits: i32): T {
  return add(b, turn(add(add(a, word), xor(b, xor(c, d))), bits));
}

/**
 * I is c ^ (b | ~d), which equals ~x for x = c ^ (d & ~b). Adding ~x is the same as subtracting x and 1. The 1 is
 * already subtracted from the constant in `sines`.
 */
// @ts-ignore
@inline
function stepI<T>(a: T, b: T, c: T, d: T, word: T, bits: i32): T {
  return add(b, turn(subtract(add(a, word), xor(c, andNot(d, b))), bits));
}

// @ts-ignore
@inline
function sine(at: usize): v128 {
  return v128.load32_splat(at);
}

/** One stream, in lane 0. */
export function hash1(blockCount: i32): void {
  let a = load<i32>(states), b = load<i32>(states, 32), c = load<i32>(states, 64), d = load<i32>(states, 96);
  const start = inputOf(0), end = start + (blockCount << 6);
  for (let block = start; block < end; block += 64) {
    const a0 = a, b0 = b, c0 = c, d0 = d;
    let k = sines;
    for (let i = 0; i < 64; i += 16, k += 16) {
      a = stepF<i32>(a, b, c, d, wordOf(block, i) + load<i32>(k), 7);
      d = stepF<i32>(d, a, b, c, wordOf(block, i + 4) + load<i32>(k, 4), 12);
      c = stepF<i32>(c, d, a, b, wordOf(block, i + 8) + load<i32>(k, 8), 17);
      b = stepF<i32>(b, c, d, a, wordOf(block, i + 12) + load<i32>(k, 12), 22);
    }
    for (let i = 0; i < 64; i += 16, k += 16) {
      a = stepG<i32>(a, b, c, d, wordOf(block, i + 4) + load<i32>(k), 5);
      d = stepG<i32>(d, a, b, c, wordOf(block, i + 24) + load<i32>(k, 4), 9);
      c = stepG<i32>(c, d, a, b, wordOf(block, i + 44) + load<i32>(k, 8), 14);
      b = stepG<i32>(b, c, d, a, wordOf(block, i) + load<i32>(k, 12), 20);
    }
    for (let i = 0; i > -64; i -= 16, k += 16) {
      a = stepH<i32>(a, b, c, d, wordOf(block, i + 20) + load<i32>(k), 4);
      d = stepH<i32>(d, a, b, c, wordOf(block, i + 32) + load<i32>(k, 4), 11);
      c = stepH<i32>(c, d, a, b, wordOf(block, i + 44) + load<i32>(k, 8), 16);
      b = stepH<i32>(b, c, d, a, wordOf(block, i + 56) + load<i32>(k, 12), 23);
    }
    for (let i = 0; i > -64; i -= 16, k += 16) {
      a = stepI<i32>(a, b, c, d, wordOf(block, i) + load<i32>(k), 6);
      d = stepI<i32>(d, a, b, c, wordOf(block, i + 28) + load<i32>(k, 4), 10);
      c = stepI<i32>(c, d, a, b, wordOf(block, i + 56) + load<i32>(k, 8), 15);
      b = stepI<i32>(b, c, d, a, wordOf(block, i + 20) + load<i32>(k, 12), 21);
    }
    a += a0;
    b += b0;
    c += c0;
    d += d0;
  }
  store<i32>(states, a);
  store<i32>(states, b, 32);
  store<i32>(states, c, 64);
  store<i32>(states, d, 96);
}

/** The word at an offset that is counted modulo the block's size. */
// @ts-ignore
@inline
function wordOf(block: usize, offset: i32): i32 {
  return load<i32>(block + (offset & 63));
}

// @ts-ignore
@inline
function inputOf(lane: i32): usize {
  return windows + lane * windowStride;
}

/**
 * Transposes words `first` to `first` + 3 of four streams' blocks into `words`, so that each vector holds the same word
 * of all four. `group` is 0 for streams 0 to 3, and 1 for streams 4 to 7.
 */
// @ts-ignore
@inline
function layOut(block0: usize, block1: usize, block2: usize, block3: usize, first: i32, group: i32): void {
  const stream0 = v128.load(block0 + (first << 2)), stream1 = v128.load(block1 + (first << 2));
  const stream2 = v128.load(block2 + (first << 2)), stream3 = v128.load(block3 + (first << 2));
  const low01 = v128.shuffle<i32>(stream0, stream1, 0, 4, 1, 5), low23 = v128.shuffle<i32>(stream2, stream3, 0, 4, 1, 5);
  const high01 = v128.shuffle<i32>(stream0, stream1, 2, 6, 3, 7), high23 = v128.shuffle<i32>(stream2, stream3, 2, 6, 3, 7);
  const to = words + (first << 5) + (group << 4);
  place(to, first, v128.shuffle<i64>(low01, low23, 0, 2));
  place(to + 32, first + 1, v128.shuffle<i64>(low01, low23, 1, 3));
  place(to + 64, first + 2, v128.shuffle<i64>(high01, high23, 0, 2));
  place(to + 96, first + 3, v128.shuffle<i64>(high01, high23, 1, 3));
}

// @ts-ignore
@inline
function place(to: usize, index: i32, word: v128): void {
  v128.store(to, word);
  if (index < 11) v128.store(to, word, 512);
}

// @ts-ignore
@inline
function layOutBlock(offset: i32, group: i32): void {
  const block0 = inputOf(4 * group) + offset, block1 = inputOf(4 * group + 1) + offset;
  const block2 = inputOf(4 * group + 2) + offset, block3 = inputOf(4 * group + 3) + offset;
  layOut(block0, block1, block2, block3, 0, group);
  layOut(block0, block1, block2, block3, 4, group);
  layOut(block0, block1, block2, block3, 8, group);
  layOut(block0, block1, block2, block3, 12, group);
}

/** Up to four streams, in lanes 0 to 3. */
export function hash4(blockCount: i32): void {
  let a = v128.load(states), b = v128.load(states, 32), c = v128.load(states, 64), d = v128.load(states, 96);
  for (let offset = 0; offset < blockCount << 6; offset += 64) {
    layOutBlock(offset, 0);
    const aBefore = a, bBefore = b, cBefore = c, dBefore = d;
    let k = sines;
    for (let i = words; i < words + 512; i += 128, k += 16) {
      a = stepF<v128>(a, b, c, d, add(v128.load(i), sine(k)), 7);
      d = stepF<v128>(d, a, b, c, add(v128.load(i, 32), sine(k + 4)), 12);
      c = stepF<v128>(c, d, a, b, add(v128.load(i, 64), sine(k + 8)), 17);
      b = stepF<v128>(b, c, d, a, add(v128.load(i, 96), sine(k + 12)), 22);
    }
    for (let i = words; i < words + 512; i += 128, k += 16) {
      a = stepG<v128>(a, b, c, d, add(v128.load(i, 32), sine(k)), 5);
      d = stepG<v128>(d, a, b, c, add(v128.load(i, 192), sine(k + 4)), 9);
      c = stepG<v128>(c, d, a, b, add(v128.load(i, 352), sine(k + 8)), 14);
      b = stepG<v128>(b, c, d, a, add(v128.load(i), sine(k + 12)), 20);
    }
    for (let i = 0; i > -512; i -= 128, k += 16) {
      const first = words + (i & 511);
      a = stepH<v128>(a, b, c, d, add(v128.load(first, 160), sine(k)), 4);
      d = stepH<v128>(d, a, b, c, add(v128.load(first, 256), sine(k + 4)), 11);
      c = stepH<v128>(c, d, a, b, add(v128.load(first, 352), sine(k + 8)), 16);
      b = stepH<v128>(b, c, d, a, add(v128.load(first, 448), sine(k + 12)), 23);
    }
    for (let i = 0; i > -512; i -= 128, k += 16) {
      const first = words + (i & 511);
      a = stepI<v128>(a, b, c, d, add(v128.load(first), sine(k)), 6);
      d = stepI<v128>(d, a, b, c, add(v128.load(first, 224), sine(k + 4)), 10);
      c = stepI<v128>(c, d, a, b, add(v128.load(first, 448), sine(k + 8)), 15);
      b = stepI<v128>(b, c, d, a, add(v128.load(first, 160), sine(k + 12)), 21);
    }
    a = add(a, aBefore);
    b = add(b, bBefore);
    c = add(c, cBefore);
    d = add(d, dBefore);
  }
  v128.store(states, a);
  v128.store(states, b, 32);
  v128.store(states, c, 64);
  v128.store(states, d, 96);
}

/** Stores both values. V8 does not reorder stores, so the steps that compute them stay before the following steps. */
// @ts-ignore
@inline
function keepOrder(first: v128, second: v128): void {
  v128.store(sink, first);
  v128.store(sink, second, 16);
}

/** Up to eight streams. */
export function hash8(blockCount: i32): void {
  let a0 = v128.load(states, 0), a1 = v128.load(states, 16);
  let b0 = v128.load(states, 32), b1 = v128.load(states, 48);
  let c0 = v128.load(states, 64), c1 = v128.load(states, 80);
  let d0 = v128.load(states, 96), d1 = v128.load(states, 112);
  for (let offset = 0; offset < blockCount << 6; offset += 64) {
    layOutBlock(offset, 0);
    layOutBlock(offset, 1);
    const a0Before = a0, b0Before = b0, c0Before = c0, d0Before = d0;
    const a1Before = a1, b1Before = b1, c1Before = c1, d1Before = d1;
    let k = sines;
    for (let i = words; i < words + 512; i += 128, k += 16) {
      a0 = stepF<v128>(a0, b0, c0, d0, add(v128.load(i), sine(k)), 7);
      a1 = stepF<v128>(a1, b1, c1, d1, add(v128.load(i, 16), sine(k)), 7);
      keepOrder(a0, a1);
      d0 = stepF<v128>(d0, a0, b0, c0, add(v128.load(i, 32), sine(k + 4)), 12);
      d1 = stepF<v128>(d1, a1, b1, c1, add(v128.load(i, 48), sine(k + 4)), 12);
      keepOrder(d0, d1);
      c0 = stepF<v128>(c0, d0, a0, b0, add(v128.load(i, 64), sine(k + 8)), 17);
      c1 = stepF<v128>(c1, d1, a1, b1, add(v128.load(i, 80), sine(k + 8)), 17);
      keepOrder(c0, c1);
      b0 = stepF<v128>(b0, c0, d0, a0, add(v128.load(i, 96), sine(k + 12)), 22);
      b1 = stepF<v128>(b1, c1, d1, a1, add(v128.load(i, 112), sine(k + 12)), 22);
      keepOrder(b0, b1);
    }
    for (let i = words; i < words + 512; i += 128, k += 16) {
      a0 = stepG<v128>(a0, b0, c0, d0, add(v128.load(i, 32), sine(k)), 5);
      a1 = stepG<v128>(a1, b1, c1, d1, add(v128.load(i, 48), sine(k)), 5);
      keepOrder(a0, a1);
      d0 = stepG<v128>(d0, a0, b0, c0, add(v128.load(i, 192), sine(k + 4)), 9);
      d1 = stepG<v128>(d1, a1, b1, c1, add(v128.load(i, 208), sine(k + 4)), 9);
      keepOrder(d0, d1);
      c0 = stepG<v128>(c0, d0, a0, b0, add(v128.load(i, 352), sine(k + 8)), 14);
      c1 = stepG<v128>(c1, d1, a1, b1, add(v128.load(i, 368), sine(k + 8)), 14);
      keepOrder(c0, c1);
      b0 = stepG<v128>(b0, c0, d0, a0, add(v128.load(i), sine(k + 12)), 20);
      b1 = stepG<v128>(b1, c1, d1, a1, add(v128.load(i, 16), sine(k + 12)), 20);
      keepOrder(b0, b1);
    }
    for (let i = 0; i > -512; i -= 128, k += 16) {
      const first = words + (i & 511);
      a0 = stepH<v128>(a0, b0, c0, d0, add(v128.load(first, 160), sine(k)), 4);
      a1 = stepH<v128>(a1, b1, c1, d1, add(v128.load(first, 176), sine(k)), 4);
      keepOrder(a0, a1);
      d0 = stepH<v128>(d0, a0, b0, c0, add(v128.load(first, 256), sine(k + 4)), 11);
      d1 = stepH<v128>(d1, a1, b1, c1, add(v128.load(first, 272), sine(k + 4)), 11);
      keepOrder(d0, d1);
      c0 = stepH<v128>(c0, d0, a0, b0, add(v128.load(first, 352), sine(k + 8)), 16);
      c1 = stepH<v128>(c1, d1, a1, b1, add(v128.load(first, 368), sine(k + 8)), 16);
      keepOrder(c0, c1);
      b0 = stepH<v128>(b0, c0, d0, a0, add(v128.load(first, 448), sine(k + 12)), 23);
      b1 = stepH<v128>(b1, c1, d1, a1, add(v128.load(first, 464), sine(k + 12)), 23);
      keepOrder(b0, b1);
    }
    for (let i = 0; i > -512; i -= 128, k += 16) {
      const first = words + (i & 511);
      a0 = stepI<v128>(a0, b0, c0, d0, add(v128.load(first), sine(k)), 6);
      a1 = stepI<v128>(a1, b1, c1, d1, add(v128.load(first, 16), sine(k)), 6);
      keepOrder(a0, a1);
      d0 = stepI<v128>(d0, a0, b0, c0, add(v128.load(first, 224), sine(k + 4)), 10);
      d1 = stepI<v128>(d1, a1, b1, c1, add(v128.load(first, 240), sine(k + 4)), 10);
      keepOrder(d0, d1);
      c0 = stepI<v128>(c0, d0, a0, b0, add(v128.load(first, 448), sine(k + 8)), 15);
      c1 = stepI<v128>(c1, d1, a1, b1, add(v128.load(first, 464), sine(k + 8)), 15);
      keepOrder(c0, c1);
      b0 = stepI<v128>(b0, c0, d0, a0, add(v128.load(first, 160), sine(k + 12)), 21);
      b1 = stepI<v128>(b1, c1, d1, a1, add(v128.load(first, 176), sine(k + 12)), 21);
      keepOrder(b0, b1);
    }
    a0 = add(a0, a0Before);
    b0 = add(b0, b0Before);
    c0 = add(c0, c0Before);
    d0 = add(d0, d0Before);
    a1 = add(a1, a1Before);
    b1 = add(b1, b1Before);
    c1 = add(c1, c1Before);
    d1 = add(d1, d1Before);
  }
  v128.store(states, a0, 0);
  v128.store(states, a1, 16);
  v128.store(states, b0, 32);
  v128.store(states, b1, 48);
  v128.store(states, c0, 64);
  v128.store(states, c1, 80);
  v128.store(states, d0, 96);
  v128.store(states, d1, 112);
}
