/**
 * The AssemblyScript kernel of assembly/md5.ts: MD5 of up to eight streams at a time, in a memory of its own (576 KiB)
 * into which the streams' bytes are copied.
 */
import { readFileSync } from 'node:fs';
import { assert } from '../base/index.js';

export const MD5_BLOCK_SIZE = 64;
/** Maximum number of streams hashed together. */
export const MD5_LANES_MAX = 8;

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
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly windowSize: Address;
  readonly windowStride: Address;
  readonly windows: Address;
  readonly states: Address;
  hash1(blockCount: number): void;
  hash4(blockCount: number): void;
  hash8(blockCount: number): void;
}

export class Md5Kernel {
  /**
   * The size of a window, the buffer in the kernel's memory into which one stream's bytes are copied for hashing. It is
   * a multiple of `MD5_BLOCK_SIZE`.
   */
  readonly windowSize: number;
  readonly #exports: KernelExports;
  readonly #memory: Buffer;
  /** The address of each lane's window. */
  readonly #windows: readonly number[];
  readonly #states: Uint32Array;

  private constructor(module: WebAssembly.Module) {
    this.#exports = new WebAssembly.Instance(module, {}).exports as KernelExports;
    const { memory, states, windows, windowSize, windowStride } = this.#exports;
    this.windowSize = windowSize.value;
    this.#memory = Buffer.from(memory.buffer);
    this.#windows = Array.from({ length: MD5_LANES_MAX }, (_, lane) => windows.value + lane * windowStride.value);
    this.#states = new Uint32Array(memory.buffer, states.value, 4 * MD5_LANES_MAX);
  }

  /** Returns undefined if this machine's WebAssembly has no SIMD. */
  static open(): Md5Kernel | undefined {
    const bytes = readKernel();
    return WebAssembly.validate(bytes) ? new Md5Kernel(new WebAssembly.Module(bytes)) : undefined;
  }

  /**
   * Hashes the first `byteCount` bytes of each of one to eight lanes. `byteCount` is a multiple of `MD5_BLOCK_SIZE`.
   */
  hash(lanes: readonly Md5Lane[], byteCount: number): void {
    assert(lanes.length >= 1 && lanes.length <= MD5_LANES_MAX, 'the kernel hashes one to eight streams at a time');
    assert(byteCount % MD5_BLOCK_SIZE === 0, 'the kernel hashes whole blocks');
    lanes.forEach(({ state }, lane) => {
      for (let word = 0; word < 4; word++) this.#states[word * MD5_LANES_MAX + lane] = state[word] ?? 0;
    });
    for (let at = 0; at < byteCount; at += this.windowSize)
      this.#hashWindow(lanes, at, Math.min(this.windowSize, byteCount - at));
    lanes.forEach(({ state }, lane) => {
      for (let word = 0; word < 4; word++) state[word] = this.#states[word * MD5_LANES_MAX + lane] ?? 0;
    });
  }

  #hashWindow(lanes: readonly Md5Lane[], at: number, byteCount: number): void {
    lanes.forEach(({ bytes }, lane) => {
      const window = this.#windows[lane] ?? 0;
      // `Buffer.fill` serves as a copy here. It uses memcpy even if the source is shared memory, which `set` does not.
      this.#memory.fill(at === 0 ? bytes : bytes.subarray(at), window, window + byteCount);
    });
    // With, say, three streams, the fourth SIMD lane hashes stale bytes. Its result is ignored.
    const blockCount = byteCount / MD5_BLOCK_SIZE;
    if (lanes.length === 1) this.#exports.hash1(blockCount);
    else if (lanes.length <= 4) this.#exports.hash4(blockCount);
    else this.#exports.hash8(blockCount);
  }
}

function readKernel(): Uint8Array {
  const file = new URL('./md5.wasm', import.meta.url);
  try {
    return readFileSync(file);
  } catch (cause) {
    throw new Error(`cannot read ${file.pathname}: build it with \`npm run build\``, { cause });
  }
}
