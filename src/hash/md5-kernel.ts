/**
 * The AssemblyScript kernel of assembly/md5.ts: MD5 of up to eight streams at a time, in a memory of its own (576 KiB) into which the streams'
 * bytes are copied, unless they are in its `space`.
 */
import { readFileSync } from 'node:fs';
import { assert } from '../base/index.js';

export const MD5_BLOCK_SIZE = 64;
/** Maximum number of streams hashed together. */
export const MD5_LANES_MAX = 8;
const WASM_PAGE_BYTES = 64 * 1024;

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

interface KernelExports {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pageCount: number): number };
  readonly windowSize: Address;
  readonly windowStride: Address;
  readonly windows: Address;
  readonly inputs: Address;
  readonly states: Address;
  hash1(blockCount: number): void;
  hash4(blockCount: number): void;
  hash8(blockCount: number): void;
}

export class Md5Kernel {
  /** Bytes of each stream that are copied and hashed at a time, a multiple of the block's size. */
  readonly windowSize: number;
  /** Page-aligned memory for the owner's use. Bytes in it are hashed without a copy. */
  readonly space: Buffer;
  readonly #exports: KernelExports;
  readonly #buffer: ArrayBuffer;
  readonly #memory: Buffer;
  /** The address of each lane's window. */
  readonly #windows: readonly number[];
  readonly #inputs: Uint32Array;
  readonly #states: Uint32Array;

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

  /** Hashes the first `byteCount` bytes of each of one to eight lanes, which are whole blocks. */
  hash(lanes: readonly Md5Lane[], byteCount: number): void {
    assert(lanes.length >= 1 && lanes.length <= MD5_LANES_MAX, 'the kernel hashes one to eight streams at a time');
    assert(byteCount % MD5_BLOCK_SIZE === 0, 'the kernel hashes whole blocks');
    lanes.forEach(({ state }, lane) => {
      for (let word = 0, at = offsetOf(lane); word < 4; word++, at += 4) this.#states[at] = state[word] ?? 0;
    });
    for (let at = 0; at < byteCount; at += this.windowSize)
      this.#hashWindow(lanes, at, Math.min(this.windowSize, byteCount - at));
    lanes.forEach(({ state }, lane) => {
      for (let word = 0, at = offsetOf(lane); word < 4; word++, at += 4) state[word] = this.#states[at] ?? 0;
    });
  }

  #hashWindow(lanes: readonly Md5Lane[], at: number, byteCount: number): void {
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
    const blockCount = byteCount / MD5_BLOCK_SIZE;
    if (lanes.length === 1) this.#exports.hash1(blockCount);
    else if (lanes.length <= 4) this.#exports.hash4(blockCount);
    else this.#exports.hash8(blockCount);
  }
}

/** Of a lane's first word. The words of four streams are interleaved. */
const offsetOf = (lane: number): number => (lane >> 2) * 16 + (lane & 3);

function readKernel(): Uint8Array {
  const file = new URL('./md5.wasm', import.meta.url);
  try {
    return readFileSync(file);
  } catch (cause) {
    throw new Error(`cannot read ${file.pathname}: build it with \`npm run build:wasm\``, { cause });
  }
}
