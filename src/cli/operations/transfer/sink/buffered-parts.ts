/** Cuts a source that must be read in order into parts in memory. */
import { PART_NUMBER_MAX, PUT_SIZE_MAX, UsageError } from '../../../../shared/base/index.js';

/**
 * Some services accept only parts of equal size, so the first 5,000 parts have the same size. After that, the size
 * doubles every `GROWTH_EVERY` parts, which lets 10,000 parts that begin at 16 MiB reach 5 TiB.
 */
const EQUAL_PARTS = PART_NUMBER_MAX / 2;
const GROWTH_EVERY = 500;

export function bufferedPartSize(partNumber: number, firstBytes: number, mayGrow: boolean): number {
  if (!mayGrow || partNumber <= EQUAL_PARTS) return firstBytes;
  return Math.min(firstBytes * 2 ** Math.ceil((partNumber - EQUAL_PARTS) / GROWTH_EVERY), PUT_SIZE_MAX);
}

export interface BufferedPart {
  readonly number: number;
  readonly bytes: Buffer;
  /** Call it once the part is sent, so that its buffer can be reused for a later part. */
  readonly release: () => void;
}

/** An empty source is one empty part. A full part is yielded before more is read. */
export async function* bufferedParts(
  chunks: AsyncIterable<Uint8Array>,
  sizeOf: (partNumber: number) => number,
): AsyncGenerator<BufferedPart, void> {
  const spare: Buffer[] = [];
  let number = 1;
  let memory: Buffer | undefined;
  let length = 0;
  const take = (): Buffer => {
    if (number > PART_NUMBER_MAX)
      throw new UsageError('The input exceeds the limit of 10,000 parts at this part size.', 'Use a larger part size.');
    const reused = spare.pop();
    return reused?.length === sizeOf(number) ? reused : Buffer.allocUnsafeSlow(sizeOf(number));
  };
  const part = (full: Buffer): BufferedPart => ({
    number,
    bytes: full.subarray(0, length),
    release: () => void spare.push(full),
  });
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      memory ??= take();
      const piece = chunk.subarray(at, at + memory.length - length);
      memory.set(piece, length);
      at += piece.length;
      length += piece.length;
      if (length < memory.length) continue;
      yield part(memory);
      [memory, length, number] = [undefined, 0, number + 1];
    }
  }
  if (memory !== undefined || number === 1) yield part(memory ?? Buffer.alloc(0));
}
