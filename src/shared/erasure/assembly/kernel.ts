/**
 * Multiplies shards by a matrix over GF(2^8) with 128-bit SIMD. The shards lie in the WebAssembly memory that the
 * caller provides.
 *
 * The product of a byte and a constant is the XOR of two look-ups in tables of 16 entries: one by the byte's low four
 * bits, one by its high four. One swizzle instruction does a look-up for sixteen bytes. One input shard at a time is
 * multiplied into up to four output shards, so that their eight tables and the input's two halves stay in registers.
 * The shards are processed in ranges of `TILE` bytes, so that the outputs stay in the L1 cache from one input to the
 * next. (Keeping the outputs in registers and looping over the inputs innermost measures a fifth slower, because each
 * iteration must load its tables again.)
 *
 * `inputs` and `outputs` are arrays of 32-bit addresses. `plan` holds the tables: for each group of four, two or one
 * outputs, for each input, for each output of the group 16 bytes for the low half and 16 for the high one.
 */

/** Four outputs and an input of this many bytes fit the first-level cache. */
const TILE: i32 = 4096;

/** Exported, so that it is not a constant: V8 would rebuild a constant vector at each use, in three instructions. */
export let halfMask: i32 = 15;

/** `length` is at least 16. */
export function multiply(inputs: usize, inputCount: i32, outputs: usize, outputCount: i32, plan: usize, length: i32): void {
  const whole = length & ~15;
  for (let tile = 0; tile < whole; tile += TILE) {
    walk(inputs, inputCount, outputs, outputCount, plan, tile, min(tile + TILE, whole));
  }
  // Fewer than 16 bytes remain. Process the last 16 as one vector, which computes some bytes a second time.
  if (whole < length) walk(inputs, inputCount, outputs, outputCount, plan, length - 16, length);
}

function walk(inputs: usize, inputCount: i32, outputs: usize, outputCount: i32, plan: usize, start: i32, end: i32): void {
  let group = outputs;
  let tables = plan;
  let remaining = outputCount;
  for (; remaining >= 4; remaining -= 4) {
    for (let c = 0; c < inputCount; c++) {
      four(load<u32>(inputs + (c << 2)), group, tables, start, end, c == 0);
      tables += 128;
    }
    group += 16;
  }
  if (remaining >= 2) {
    for (let c = 0; c < inputCount; c++) {
      two(load<u32>(inputs + (c << 2)), group, tables, start, end, c == 0);
      tables += 64;
    }
    group += 8;
    remaining -= 2;
  }
  if (remaining == 1) {
    for (let c = 0; c < inputCount; c++) {
      one(load<u32>(inputs + (c << 2)), group, tables, start, end, c == 0);
      tables += 32;
    }
  }
}

// @ts-ignore: decorators of functions are AssemblyScript's
@inline
function product(lowTable: v128, highTable: v128, low: v128, high: v128): v128 {
  return v128.xor(i8x16.swizzle(lowTable, low), i8x16.swizzle(highTable, high));
}

/**
 * The high four bits of each byte. It shifts 16-bit lanes and applies the caller's mask, because x86 cannot shift
 * single bytes, and V8's emulation of that recomputes its mask each time.
 */
// @ts-ignore
@inline
function highHalves(bytes: v128, mask: v128): v128 {
  return v128.and(i16x8.shr_u(bytes, 4), mask);
}

function four(input: usize, outputs: usize, tables: usize, start: i32, end: i32, isFirst: bool): void {
  const low0 = v128.load(tables), high0 = v128.load(tables, 16);
  const low1 = v128.load(tables, 32), high1 = v128.load(tables, 48);
  const low2 = v128.load(tables, 64), high2 = v128.load(tables, 80);
  const low3 = v128.load(tables, 96), high3 = v128.load(tables, 112);
  const output0 = load<u32>(outputs), output1 = load<u32>(outputs, 4);
  const output2 = load<u32>(outputs, 8), output3 = load<u32>(outputs, 12);
  const mask = i8x16.splat(<i8>halfMask);
  if (isFirst) {
    for (let x = start; x < end; x += 16) {
      const bytes = v128.load(input + x);
      const low = v128.and(bytes, mask), high = highHalves(bytes, mask);
      v128.store(output0 + x, product(low0, high0, low, high));
      v128.store(output1 + x, product(low1, high1, low, high));
      v128.store(output2 + x, product(low2, high2, low, high));
      v128.store(output3 + x, product(low3, high3, low, high));
    }
    return;
  }
  for (let x = start; x < end; x += 16) {
    const bytes = v128.load(input + x);
    const low = v128.and(bytes, mask), high = highHalves(bytes, mask);
    v128.store(output0 + x, v128.xor(v128.load(output0 + x), product(low0, high0, low, high)));
    v128.store(output1 + x, v128.xor(v128.load(output1 + x), product(low1, high1, low, high)));
    v128.store(output2 + x, v128.xor(v128.load(output2 + x), product(low2, high2, low, high)));
    v128.store(output3 + x, v128.xor(v128.load(output3 + x), product(low3, high3, low, high)));
  }
}

function two(input: usize, outputs: usize, tables: usize, start: i32, end: i32, isFirst: bool): void {
  const low0 = v128.load(tables), high0 = v128.load(tables, 16);
  const low1 = v128.load(tables, 32), high1 = v128.load(tables, 48);
  const output0 = load<u32>(outputs), output1 = load<u32>(outputs, 4);
  const mask = i8x16.splat(<i8>halfMask);
  if (isFirst) {
    for (let x = start; x < end; x += 16) {
      const bytes = v128.load(input + x);
      const low = v128.and(bytes, mask), high = highHalves(bytes, mask);
      v128.store(output0 + x, product(low0, high0, low, high));
      v128.store(output1 + x, product(low1, high1, low, high));
    }
    return;
  }
  for (let x = start; x < end; x += 16) {
    const bytes = v128.load(input + x);
    const low = v128.and(bytes, mask), high = highHalves(bytes, mask);
    v128.store(output0 + x, v128.xor(v128.load(output0 + x), product(low0, high0, low, high)));
    v128.store(output1 + x, v128.xor(v128.load(output1 + x), product(low1, high1, low, high)));
  }
}

function one(input: usize, outputs: usize, tables: usize, start: i32, end: i32, isFirst: bool): void {
  const low0 = v128.load(tables), high0 = v128.load(tables, 16);
  const output0 = load<u32>(outputs);
  const mask = i8x16.splat(<i8>halfMask);
  if (isFirst) {
    for (let x = start; x < end; x += 16) {
      const bytes = v128.load(input + x);
      v128.store(output0 + x, product(low0, high0, v128.and(bytes, mask), highHalves(bytes, mask)));
    }
    return;
  }
  for (let x = start; x < end; x += 16) {
    const bytes = v128.load(input + x);
    v128.store(output0 + x, v128.xor(v128.load(output0 + x), product(low0, high0, v128.and(bytes, mask), highHalves(bytes, mask))));
  }
}

/**
 * A faster `multiply` for two inputs a and b, and one or two matrix rows (c0, c1) with c0 + c1 = 1, which holds for
 * every row of MinIO's matrices for two data shards. Then c0 * a + c1 * b equals a + c1 * (a + b), which needs one
 * product instead of two, and a single pass. An output may be one of the inputs.
 */
export function interpolate(inputs: usize, outputs: usize, outputCount: i32, plan: usize, length: i32): void {
  const tables = plan + outputCount * 32;
  const low0 = v128.load(tables), high0 = v128.load(tables, 16);
  const low1 = v128.load(tables, 32), high1 = v128.load(tables, 48);
  const first = load<u32>(inputs), second = load<u32>(inputs, 4);
  const output0 = load<u32>(outputs), output1 = load<u32>(outputs, 4);
  const mask = i8x16.splat(<i8>halfMask);
  // The last vector may overlap the one before, so it is read before anything is written.
  const last = length - 16;
  const lastA = v128.load(first + last), lastSum = v128.xor(lastA, v128.load(second + last));
  const lastLow = v128.and(lastSum, mask), lastHigh = highHalves(lastSum, mask);
  if (outputCount == 1) {
    for (let x = 0; x < last; x += 16) {
      const a = v128.load(first + x), sum = v128.xor(a, v128.load(second + x));
      v128.store(output0 + x, v128.xor(a, product(low0, high0, v128.and(sum, mask), highHalves(sum, mask))));
    }
  } else {
    for (let x = 0; x < last; x += 16) {
      const a = v128.load(first + x), sum = v128.xor(a, v128.load(second + x));
      const low = v128.and(sum, mask), high = highHalves(sum, mask);
      v128.store(output0 + x, v128.xor(a, product(low0, high0, low, high)));
      v128.store(output1 + x, v128.xor(a, product(low1, high1, low, high)));
    }
    v128.store(output1 + last, v128.xor(lastA, product(low1, high1, lastLow, lastHigh)));
  }
  v128.store(output0 + last, v128.xor(lastA, product(low0, high0, lastLow, lastHigh)));
}
