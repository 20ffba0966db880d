/**
 * If a part of a multipart upload was uploaded twice, MinIO and earlier releases of mts could complete the upload while
 * some drives still had a shard of the first attempt. Such a shard has valid bitrot hashes. So before a part is used, a
 * sample of every shard is compared with the parity.
 */
import { getOrInsert, StorageError } from '../../../shared/base/index.js';
import { readQuorum } from '../../cluster/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';
import { planBlocks, type BlockRead } from './block-plan.js';
import { compareShards, type ShardComparison } from './compare-shards.js';
import { distinctShards, type StoredVersion } from './drive-shard.js';
import type { Shards } from './good-shards.js';
import { heldStripes } from './held-stripes.js';
import { isLate, markLate } from './late-drives.js';
import { firstMismatch } from './parity.js';
import { ShardReader } from './shard-reader.js';
import type { ShardSource } from './shard-source.js';

type Sampled = Pick<ShardSource, 'drive' | 'shard' | 'isSlow' | 'sample'>;

/** Decides for one read, part by part, which of its sources (the shards on the drives) may be used. */
export class PartCheck {
  readonly #checks = new Map<number, readonly ShardSource[] | Promise<readonly ShardSource[]>>();
  #comparison: Promise<ShardComparison> | undefined;

  constructor(
    private readonly stored: StoredVersion,
    private readonly sources: readonly ShardSource[],
    private readonly onMismatch: () => void,
  ) {}

  /**
   * The sources that have correct shards of the part that contains `block`, or a promise of them while the part is
   * being checked. The promise rejects with read-quorum if the correct shards cannot be identified.
   */
  sourcesOf(block: BlockRead): readonly ShardSource[] | Promise<readonly ShardSource[]> {
    return getOrInsert(this.#checks, block.partNumber, async () => {
      const sources = await this.#check(block);
      this.#checks.set(block.partNumber, sources);
      return sources;
    });
  }

  async #check(block: BlockRead): Promise<readonly ShardSource[]> {
    const { stored, sources } = this;
    if (this.#comparison === undefined) {
      const usable = sources.filter(({ failure }) => failure === undefined);
      if (await samplesAgree(stored, usable, block)) return sources;
      this.onMismatch();
      // Samples are read without their bitrot hashes, so bitrot can cause a mismatch too. Compare one verified stripe
      // before reading the whole object in `compareShards`.
      if (await stripeAgrees(stored, block)) return sources;
    }
    const { trusted, certainty } = await (this.#comparison ??= compareShards(stored));
    if (certainty === 'none')
      throw new StorageError(
        'read-quorum',
        `The shards of ${stored.volume}/${stored.path} pass the bitrot check but contradict each other, and the ` +
          'correct ones cannot be identified. Bring any offline drives back, or upload the object again',
      );
    const group = trusted.get(block.partNumber);
    return sources.filter(({ shard }) => group?.includes(shard) ?? true);
  }
}

/** True if the samples from the start of every part agree. */
export async function partsAgree(stored: StoredVersion): Promise<boolean> {
  const { version, volume, path } = stored;
  const sources = distinctShards(stored.shards).map((held) => {
    const reader = new ShardReader(held, volume, path);
    const sample: Sampled['sample'] = (block) => reader.sample(block);
    return { drive: held.drive, shard: held.index, isSlow: false, sample, reader };
  });
  try {
    for (const part of version.parts) {
      const [block] = planBlocks({ ...version, parts: [part] }, { start: 0, length: part.size });
      if (block !== undefined && !(await samplesAgree(stored, sources, block))) return false;
    }
    return true;
  } finally {
    for (const { reader } of sources) reader.close();
  }
}

/**
 * True unless the sources' samples of the block contradict the parity. A source that does not respond in time is marked
 * as slow, so that it is read only if the others fail.
 */
async function samplesAgree(
  { version }: StoredVersion,
  sources: readonly Sampled[],
  block: BlockRead,
): Promise<boolean> {
  const { dataShards, parityShards } = version.erasure;
  if (sources.length <= dataShards) return true;
  const reads = sources.map((source) => outcomeOf(source.sample(block)));
  const isWaitedFor = (at: number): boolean => !isLate(sources[at]?.drive);
  const outcomes = await gather(reads, readQuorum(dataShards), { ...SHORT_GRACE, isWaitedFor });
  const samples: Shards = new Array<Uint8Array | undefined>(dataShards + parityShards).fill(undefined);
  sources.forEach((source, at) => {
    const [outcome, read] = [outcomes[at], reads[at]];
    if (outcome?.ok === true) samples[source.shard] = outcome.value;
    if (outcome !== undefined || read === undefined) return;
    source.isSlow = true;
    markLate(source.drive, read);
  });
  return firstMismatch(samples, [...samples.keys()], dataShards) === undefined;
}

async function stripeAgrees(stored: StoredVersion, block: BlockRead): Promise<boolean> {
  for await (const { shards } of heldStripes(stored, [block]))
    if (firstMismatch(shards, [...shards.keys()], stored.version.erasure.dataShards) !== undefined) return false;
  return true;
}
