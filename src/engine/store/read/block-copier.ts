/**
 * Reads for clients that got no slab of their own. They share a few block buffers and receive small copies, so a buffer
 * can be taken from a client that has stalled. Its block is read again when it continues.
 */
import { copyBytes } from '../../../shared/base/index.js';
import { takeSlab } from '../slabs.js';
import { DRIVE_STALL_MS, Turns, type Turn } from '../turns.js';
import type { BlockRead } from './block-plan.js';
import { ReadMemory } from './read-memory.js';

/** The largest block that fits a buffer. */
export const COPIED_BLOCK_SIZE_MAX = 1024 * 1024;
/** Each data shard is rounded up by less than a byte. */
const BUFFER_SIZE = COPIED_BLOCK_SIZE_MAX + 16;
export const BUFFER_COUNT = 12;
/** The memory that a stalled client keeps. */
const COPY_SIZE = 96 * 1024;
/** Readers beyond this number get smaller copies, which cost more writes. */
export const FULL_COPIES_MAX = 64;
const SMALL_COPY_SIZE = 32 * 1024;
/** Decryption and decompression collect their input in buffers of their own, so small copies cost no further writes. */
const ENCODED_COPY_SIZE = 16 * 1024;
/** A client that takes longer for one copy loses its buffer if another reader needs it. */
const CLIENT_STALL_MS = 10;

const turns = new Turns(BUFFER_COUNT);
let fullCopyCount = 0;

/** Reads the wanted bytes of a block into the memory. */
type ReadBlock = (block: BlockRead, memory: ReadMemory) => Promise<readonly Uint8Array[]>;

interface LoadedBlock {
  readonly block: BlockRead;
  readonly slices: readonly Uint8Array[];
  readonly memory: ReadMemory;
  readonly turn: Turn;
}

export class BlockCopier {
  #loaded: LoadedBlock | undefined;
  #copy: Uint8Array | undefined;
  #hasFullCopy: boolean;
  readonly #copySize: number;

  /** @param isEncoded the stored bytes are encrypted or compressed */
  constructor(
    private readonly dataShards: readonly number[],
    private readonly readBlock: ReadBlock,
    isEncoded: boolean,
  ) {
    this.#hasFullCopy = !isEncoded && fullCopyCount < FULL_COPIES_MAX;
    const smallSize = isEncoded ? ENCODED_COPY_SIZE : SMALL_COPY_SIZE;
    this.#copySize = this.#hasFullCopy ? COPY_SIZE : smallSize;
    if (this.#hasFullCopy) fullCopyCount++;
  }

  get isLoaded(): boolean {
    return this.#loaded !== undefined;
  }

  /** Reads a block and keeps it for `copies`, as long as no other reader needs the buffer. */
  async load(block: BlockRead): Promise<void> {
    this.#release();
    const turn = await turns.take();
    turn.keep(DRIVE_STALL_MS, () => turn.end());
    const memory = new ReadMemory(takeSlab(BUFFER_SIZE), this.dataShards, 1);
    try {
      this.#loaded = { block, slices: await this.readBlock(block, memory), memory, turn };
    } catch (error) {
      memory.release();
      turn.end();
      throw error;
    }
    turn.keep(CLIENT_STALL_MS, () => this.#release());
  }

  /** The wanted bytes of a block; each copy is valid until the next is requested. */
  async *copies(block: BlockRead): AsyncGenerator<Uint8Array, void> {
    for (let from = block.from; from < block.to;) {
      const rest = { ...block, from };
      let loaded = this.#loaded;
      while (loaded === undefined || !contains(loaded.block, rest)) {
        await this.load(rest);
        loaded = this.#loaded;
      }
      this.#copy ??= new Uint8Array(this.#copySize);
      const copy = this.#copy.subarray(0, block.to - from);
      gather(loaded.slices, from - loaded.block.from, copy);
      from += copy.length;
      if (from === block.to) this.#release();
      else loaded.turn.keep(CLIENT_STALL_MS, () => this.#release());
      yield copy;
    }
  }

  close(): void {
    this.#release();
    if (this.#hasFullCopy) fullCopyCount--;
    this.#hasFullCopy = false;
  }

  #release(): void {
    this.#loaded?.memory.release();
    this.#loaded?.turn.end();
    this.#loaded = undefined;
  }
}

function contains(outer: BlockRead, { partNumber, index, from, to }: BlockRead): boolean {
  return outer.partNumber === partNumber && outer.index === index && outer.from <= from && outer.to >= to;
}

/** Fills `target` with the bytes of the slices from `offset` on. */
function gather(slices: readonly Uint8Array[], offset: number, target: Uint8Array): void {
  let at = -offset;
  for (const slice of slices) {
    const piece = slice.subarray(Math.max(0, -at), Math.max(0, target.length - at));
    const start = Math.max(0, at);
    if (piece.length > 0) copyBytes(piece, target.subarray(start, start + piece.length));
    at += slice.length;
  }
}
