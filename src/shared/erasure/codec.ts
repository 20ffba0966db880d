/**
 * This process's erasure implementation (a "body" in the names below) and its codecs. The implementation is chosen
 * once, on first use: by the environment variable MTS_ERASURE (simd, wasm, reference), else `simd` if WebAssembly
 * supports SIMD, else `wasm`, which uses an npm package.
 */
import { assert, SET_DRIVES_MAX, UsageError } from '../base/index.js';
import { Arena } from './arena.js';
import type { BodyName, Codec, ErasureBackend } from './kernel.js';
import { openPackageBody } from './package-body.js';
import { openReferenceBody } from './reference-body.js';
import { hasWasmSimd, KERNEL_RESERVED_SIZE, openSimdBody } from './simd-body.js';

let arena: Arena | undefined;
let body: ErasureBackend | undefined;
const codecs = new Map<number, Codec>();

/** The codec for k data and m parity shards; the same one for each call. k >= 1, m >= 0, k+m <= 16. */
export function erasureCodec(dataShards: number, parityShards: number): Codec {
  assert(
    dataShards >= 1 && parityShards >= 0 && dataShards + parityShards <= SET_DRIVES_MAX,
    `${dataShards}+${parityShards} is a shape of at most 16 shards`,
  );
  const key = dataShards * 100 + parityShards;
  let codec = codecs.get(key);
  if (!codec) {
    codec = processBody().codec(dataShards, parityShards);
    codecs.set(key, codec);
  }
  return codec;
}

/** The name of the implementation that this process uses. */
export function erasureBodyName(): BodyName {
  return processBody().name;
}

/**
 * The memory of the arena, the shared buffer in which this process keeps the blocks of uploads and downloads. Once it
 * has been sent to a worker thread, messages can refer to offsets in it.
 */
export function arenaMemory(): SharedArrayBuffer {
  return processArena().memory.buffer;
}

/** Opens an implementation by name. The first KERNEL_RESERVED_SIZE bytes of `memory` must be left to the SIMD code. */
export function openBody(name: BodyName, memory: WebAssembly.Memory): ErasureBackend {
  switch (name) {
    case 'simd':
      return openSimdBody(memory);
    case 'wasm':
      return openPackageBody();
    case 'reference':
      return openReferenceBody();
  }
}

export function processArena(): Arena {
  return (arena ??= new Arena({ reservedBytes: KERNEL_RESERVED_SIZE }));
}

function processBody(): ErasureBackend {
  return (body ??= openBody(chooseBody(process.env['MTS_ERASURE']), processArena().memory));
}

/** @throws UsageError for an unknown name */
export function chooseBody(wanted: string | undefined): BodyName {
  switch (wanted) {
    case undefined:
    case '':
      return hasWasmSimd() ? 'simd' : 'wasm';
    case 'simd':
    case 'wasm':
    case 'reference':
      return wanted;
    default:
      throw new UsageError(`MTS_ERASURE is ${wanted}`, 'Set it to simd, wasm or reference, or unset it.');
  }
}
