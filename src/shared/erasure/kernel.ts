/**
 * The interface of the erasure code. It has three implementations (WebAssembly with SIMD, an npm package's WebAssembly,
 * plain TypeScript), and one test suite, test/support/contracts/kernel.ts, checks that their results are the same.
 */
export type BodyName = 'simd' | 'wasm' | 'reference';

/** One way of computing shards. */
export interface ErasureBackend {
  readonly name: BodyName;
  /** k = `dataShards` >= 1, m = `parityShards` >= 0, k+m <= 16. */
  codec(dataShards: number, parityShards: number): Codec;
}

/**
 * Codes k data shards and m parity shards. Shard arrays are in shard-index order: data first, then parity. All shards
 * of a call have the same length, which may be 0. They may lie in any memory, but those outside the WebAssembly memory
 * of the implementation are copied in and out.
 */
export interface Codec {
  readonly dataShards: number;
  readonly parityShards: number;
  /** Computes the m parity shards from the k data shards, which stay as they are. */
  encode(data: readonly Uint8Array[], parity: readonly Uint8Array[]): void;
  /**
   * Rebuilds the shards whose indexes (0-based) are in `wanted` into `targets`, from any k present ones. A target may
   * be exactly the buffer of a present shard, which is then overwritten; otherwise they must not overlap. Fails an
   * assertion if fewer than k are present.
   */
  reconstruct(
    shards: readonly (Uint8Array | undefined)[],
    wanted: readonly number[],
    targets: readonly Uint8Array[],
  ): void;
  /** True if the parity shards match the data shards. All k+m shards must be given. */
  verify(shards: readonly Uint8Array[]): boolean;
}

/** Multiplies shards by a matrix over GF(2^8): encoding and reconstruction are both that. */
export interface Kernel {
  /**
   * outputs[r][x] = XOR over c of rows[r][c] * inputs[c][x]. All inputs and outputs have the same length. An output may
   * be exactly the buffer of an input; otherwise they must not overlap.
   */
  multiply(rows: readonly Uint8Array[], inputs: readonly Uint8Array[], outputs: readonly Uint8Array[]): void;
}

/** Implements `Codec.verify`: computes the parity shards again and compares them. */
export function parityFits(codec: Codec, shards: readonly Uint8Array[]): boolean {
  const parity = shards.slice(codec.dataShards);
  const expected = parity.map((shard) => new Uint8Array(shard.length));
  codec.encode(shards.slice(0, codec.dataShards), expected);
  return parity.every((shard, index) => Buffer.compare(shard, expected[index] ?? shard) === 0);
}
