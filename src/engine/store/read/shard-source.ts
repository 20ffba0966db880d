/** One drive's shard of a version, and the failures seen while reading it. */
import { isStorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import type { BlockMemory } from './block-memory.js';
import type { RaceParticipant } from './shard-race.js';
import type { PartBlock, ShardReader } from './shard-reader.js';

/** Damage to a part file: a hash mismatch, a missing file, or denied access. */
export type Damage = 'frame-corrupt' | 'file-not-found' | 'file-access-denied';

export interface ShardSourceOptions {
  readonly drive: Drive;
  /** From 0; data shards first. */
  readonly shard: number;
  readonly reader: ShardReader;
  /** Called once per kind of damage. */
  readonly onDamage: (damage: Damage) => void;
  /**
   * Reads the version's entry in the drive's xl.meta before its data. Resolves with another reader if that shows the
   * shard to be inline or in another data directory, and rejects if the drive cannot be used.
   */
  readonly checkRecord?: (() => Promise<ShardReader | undefined>) | undefined;
}

export class ShardSource implements RaceParticipant {
  readonly drive: Drive;
  readonly shard: number;
  isSlow = false;
  failure: unknown = undefined;
  readonly #options: ShardSourceOptions;
  /**
   * The numbers of the parts that this drive lacks. Drives that were offline during an upload may lack different parts.
   */
  #lacks: Set<number> | undefined;
  #reported: Set<Damage> | undefined;
  #checked: Promise<void> | undefined;
  #reader: ShardReader;
  #isClosed = false;

  constructor(options: ShardSourceOptions) {
    this.#options = options;
    this.drive = options.drive;
    this.shard = options.shard;
    this.#reader = options.reader;
  }

  mayHave(partNumber: number): boolean {
    return this.#lacks?.has(partNumber) !== true;
  }

  /**
   * Reads and verifies this shard's bytes of consecutive blocks of a part: one block for each of `memories`, starting
   * at `block`. Throws frame-corrupt, and what the drive throws.
   */
  async read(
    block: PartBlock,
    memories: readonly BlockMemory[],
  ): Promise<{ readonly shard: number; readonly pieces: readonly Uint8Array[] }> {
    const { checkRecord } = this.#options;
    if (checkRecord !== undefined) await this.#check(checkRecord);
    const pieces = memories.map((memory) => memory.lend(this.shard));
    let failure: unknown;
    try {
      await this.#reader.read(block, pieces);
    } catch (error) {
      this.#note((failure = error), block.partNumber);
      throw error;
    } finally {
      for (const memory of memories) memory.readEnded(failure);
    }
    return { shard: this.shard, pieces };
  }

  /** The first bytes of this shard in a block, not verified. A failure does not count against the source. */
  sample(block: PartBlock): Promise<Uint8Array> {
    return this.#reader.sample(block);
  }

  /** Checks that a part exists. */
  async find(partNumber: number): Promise<void> {
    const { checkRecord } = this.#options;
    if (checkRecord !== undefined) await this.#check(checkRecord);
    try {
      await this.#reader.check(partNumber);
    } catch (error) {
      this.#note(error, partNumber);
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#reader.close();
  }

  #check(checkRecord: () => Promise<ShardReader | undefined>): Promise<void> {
    this.#checked ??= checkRecord().then(
      (reader) => {
        if (reader === undefined) return;
        (this.#isClosed ? reader : this.#reader).close();
        this.#reader = reader;
      },
      (error: unknown) => {
        this.failure = error;
        throw error;
      },
    );
    return this.#checked;
  }

  /**
   * Records a failure. After a corrupted block or a missing part, the source can still supply other blocks or parts.
   * Any other failure disables it.
   */
  #note(error: unknown, partNumber: number): void {
    // A read that starts after `close` fails with file-not-found. That is no damage, so do not report it.
    if (this.#isClosed && isStorageError(error, 'file-not-found')) return;
    if (isStorageError(error, 'frame-corrupt')) this.isSlow = true;
    else if (isStorageError(error, 'file-not-found')) (this.#lacks ??= new Set()).add(partNumber);
    else this.failure = error;
    if (!isStorageError(error, 'frame-corrupt', 'file-not-found', 'file-access-denied')) return;
    const damage = error.code as Damage;
    if (this.#reported?.has(damage) === true) return;
    (this.#reported ??= new Set()).add(damage);
    this.#options.onDamage(damage);
  }
}
