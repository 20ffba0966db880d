/** The erasure code in plain TypeScript: slow and obvious, the reference for the fast implementations. */
import { multiply } from './galois.js';
import type { ErasureBackend, Kernel } from './kernel.js';
import { MatrixCodec } from './matrix-codec.js';

export function openReferenceBody(): ErasureBackend {
  /** `products[a][b]` is a * b. */
  const products = Array.from({ length: 256 }, (_, a) => Uint8Array.from({ length: 256 }, (_, b) => multiply(a, b)));
  const kernel: Kernel = {
    multiply(rows, inputs, outputs) {
      const sums = outputs.map(({ length }, row) => {
        const sum = new Uint8Array(length);
        inputs.forEach((input, column) => {
          const multiples = products[rows[row]?.[column] ?? 0] ?? sum;
          for (let x = 0; x < length; x++) sum[x] = (sum[x] ?? 0) ^ (multiples[input[x] ?? 0] ?? 0);
        });
        return sum;
      });
      outputs.forEach((output, row) => output.set(sums[row] ?? []));
    },
  };
  return { name: 'reference', codec: (dataShards, parityShards) => new MatrixCodec(kernel, dataShards, parityShards) };
}
