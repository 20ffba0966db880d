/** Quota for a body whose size is not known in advance. */
import type { QuotaLedger } from './quota.js';

/**
 * The reservation grows in steps of this size, because in a request worker (an additional process that serves S3
 * requests) each step is a call to the main process.
 */
const STEP_BYTES = 4 * 1024 * 1024;

export class GrowingReservation {
  #release: (() => Promise<void>) | undefined;

  /** @param replacedBytes the size of the version that the write replaces */
  constructor(
    private readonly ledger: QuotaLedger,
    private readonly replacedBytes: number,
  ) {}

  /**
   * Passes the stream through, and reserves quota as bytes arrive. If the body exceeds the quota, the returned stream
   * throws quota-exceeded instead of ending.
   */
  async *covering(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let [size, reserved] = [0, 0];
    for await (const piece of stream) {
      size += piece.length;
      if (size - reserved >= STEP_BYTES) await this.resize((reserved = size));
      yield piece;
    }
    await this.resize(size);
  }

  async release(): Promise<void> {
    await this.#release?.();
  }

  /** Throws quota-exceeded. */
  async resize(size: number): Promise<void> {
    await this.release();
    const growth = size - this.replacedBytes;
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => (end = resolve));
    await new Promise<void>((onReserved, onRefused) => {
      const hold = (): Promise<void> => (onReserved(), ended);
      const held = this.ledger.reserve(Math.max(growth, 0), Math.max(-growth, 0), hold).catch(onRefused);
      this.#release = () => (end(), held);
    });
  }
}
