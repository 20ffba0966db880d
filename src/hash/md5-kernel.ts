/**
 * The AssemblyScript kernel of assembly/md5.ts: MD5 of up to eight streams at a time, in a memory of its own (576 KiB)
 * into which the streams' bytes are copied, unless they are in its `space`. That memory is declared shared, because V8
 * would otherwise count it as heap growth and run a full garbage collection.
 */
import { randomFillSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { assert } from '../base/index.js';
import { compileWide } from './wide-vectors.js';

export const MD5_BLOCK_SIZE = 64;
/** Maximum number of streams hashed together. */
export const MD5_LANES_MAX = 8;
const WASM_PAGE_BYTES = 64 * 1024;
const CHECKED_BYTES = 8 * MD5_BLOCK_SIZE;

/** One of the streams that are hashed together. */
export interface Md5Lane {
  /** The words A, B, C, D. */
  readonly state: Uint32Array;
  /** At least as many bytes as are to be hashed. */
  readonly bytes: Uint8Array;
}

interface Address {
  readonly value: number;
}

type HashBlocks = (blockCount: number) => void;

interface KernelExports {
  readonly memory: { readonly buffer: SharedArrayBuffer; grow(pageCount: number): number };
  readonly windowSize: Address;
  readonly windowStride: Address;
  readonly windows: Address;
  readonly inputs: Address;
  readonly states: Address;
  readonly hash1: HashBlocks;
  readonly hash4: HashBlocks;
  readonly hash8: HashBlocks;
  readonly hash8Wide: HashBlocks;
}

export class Md5Kernel {
  /** Bytes of each stream that are copied and hashed at a time, a multiple of the block's size. */
  readonly windowSize: number;
  /** Page-aligned memory for the owner's use. Bytes in it are hashed without a copy. */
  readonly space: Buffer;
  readonly #exports: KernelExports;
  readonly #buffer: SharedArrayBuffer;
  readonly #memory: Buffer;
  /** The address of each lane's window. */
  readonly #windows: readonly number[];
  readonly #inputs: Uint32Array;
  readonly #states: Uint32Array;
  #isWide = false;

  private constructor(module: WebAssembly.Module, spaceBytes: number) {
    this.#exports = new WebAssembly.Instance(module, {}).exports as KernelExports;
    const { memory, inputs, states, windows, windowSize, windowStride } = this.#exports;
    this.windowSize = windowSize.value;
    const ownBytes = memory.grow(Math.ceil(spaceBytes / WASM_PAGE_BYTES)) * WASM_PAGE_BYTES;
    this.#buffer = memory.buffer;
    this.#memory = Buffer.from(memory.buffer);
    this.space = this.#memory.subarray(ownBytes, ownBytes + spaceBytes);
    this.#inputs = new Uint32Array(memory.buffer, inputs.value, MD5_LANES_MAX);
    this.#windows = Array.from({ length: MD5_LANES_MAX }, (_, lane) => windows.value + lane * windowStride.value);
    this.#states = new Uint32Array(memory.buffer, states.value, 4 * MD5_LANES_MAX);
  }

  /** Returns undefined if this machine's WebAssembly has no SIMD. */
  static open(spaceBytes = 0): Md5Kernel | undefined {
    const bytes = readKernel();
    return WebAssembly.validate(bytes) ? new Md5Kernel(new WebAssembly.Module(bytes), spaceBytes) : undefined;
  }

  /**
   * Switches to vectors of 256 bits if `compileWide` can and they give the same results as the scalar code. MD5 has no
   * branch that depends on the data, so a few blocks cover all of its instructions.
   */
  widen(): boolean {
    const lanes = Array.from({ length: MD5_LANES_MAX }, () => {
      const state = randomFillSync(new Uint32Array(4));
      const bytes = randomFillSync(new Uint8Array(CHECKED_BYTES));
      const expected = state.slice();
      this.hash([{ state: expected, bytes }], CHECKED_BYTES);
      return { state, bytes, expected };
    });
    this.#isWide =
      compileWide(() => this.#hashWith(this.#exports.hash8Wide, lanes, CHECKED_BYTES)) &&
      lanes.every(({ state, expected }) => state.join() === expected.join());
    return this.#isWide;
  }

  /** Hashes the first `byteCount` bytes of each of one to eight lanes, which are whole blocks. */
  hash(lanes: readonly Md5Lane[], byteCount: number): void {
    assert(lanes.length >= 1 && lanes.length <= MD5_LANES_MAX, 'the kernel hashes one to eight streams at a time');
    assert(byteCount % MD5_BLOCK_SIZE === 0, 'the kernel hashes whole blocks');
    const { hash1, hash4, hash8, hash8Wide } = this.#exports;
    const forMany = this.#isWide ? hash8Wide : lanes.length <= 4 ? hash4 : hash8;
    this.#hashWith(lanes.length === 1 ? hash1 : forMany, lanes, byteCount);
  }

  #hashWith(hashBlocks: HashBlocks, lanes: readonly Md5Lane[], byteCount: number): void {
    const states = this.#states;
    lanes.forEach(({ state }, lane) => {
      for (let word = 0; word < 4; word++) states[word * MD5_LANES_MAX + lane] = state[word] ?? 0;
    });
    // Short calls also let V8 switch to optimized code, which the wide function has from the start.
    const isInPlace =
      hashBlocks === this.#exports.hash8Wide && lanes.every(({ bytes }) => bytes.buffer === this.#buffer);
    const step = isInPlace ? byteCount : this.windowSize;
    for (let at = 0; at < byteCount; at += step) {
      const count = Math.min(step, byteCount - at);
      this.#setInputs(lanes, at, count);
      hashBlocks(count / MD5_BLOCK_SIZE);
    }
    lanes.forEach(({ state }, lane) => {
      for (let word = 0; word < 4; word++) state[word] = states[word * MD5_LANES_MAX + lane] ?? 0;
    });
  }

  #setInputs(lanes: readonly Md5Lane[], at: number, byteCount: number): void {
    // Lanes without a stream repeat the last one, whose bytes are in the cache anyway.
    for (let lane = 0, address = 0; lane < MD5_LANES_MAX; lane++) {
      const bytes = lanes[lane]?.bytes;
      if (bytes?.buffer === this.#buffer) address = bytes.byteOffset + at;
      else if (bytes !== undefined) {
        address = this.#windows[lane] ?? 0;
        // Unlike `set`, `fill` copies from shared memory with memcpy.
        this.#memory.fill(at === 0 ? bytes : bytes.subarray(at), address, address + byteCount);
      }
      this.#inputs[lane] = address;
    }
  }
}

function readKernel(): Uint8Array {
  const file = new URL('./md5.wasm', import.meta.url);
  try {
    return readFileSync(file);
  } catch (cause) {
    throw new Error(`cannot read ${file.pathname}: build it with \`npm run build:wasm\``, { cause });
  }
}
