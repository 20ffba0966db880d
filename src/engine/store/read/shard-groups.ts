/** Sorts the shards of a part that contradict each other into groups that are consistent in themselves. */
import type { Shards } from './good-shards.js';
import { firstMismatch } from './parity.js';

/** Shard indexes, ascending. */
export type ShardGroup = readonly number[];

/**
 * Any k shards (k = data shards) are consistent with each other, so a set of many drives has thousands of groups. Only
 * this many are kept, the largest first.
 */
const GROUPS_MAX = 20;
const TESTS_MAX = 4000;
const TESTS_PER_TURN = 50;
/** Bytes of each shard that are kept as evidence of a mismatch. */
const EXCERPT_BYTES = 64;

export class ShardGroups {
  /** Largest first; none is contained in another. */
  groups: readonly ShardGroup[] = [];
  readonly #members = new Set<number>();
  readonly #excerpts: Shards[] = [];

  /** @param nodes the shards of each node: those of one node tend to miss the same writes */
  constructor(
    private readonly dataShards: number,
    private readonly nodes: readonly ShardGroup[],
  ) {}

  get isDisputed(): boolean {
    return this.#excerpts.length > 0;
  }

  /** How many shards beyond k confirm the largest group; 0 if another group is as large. */
  get margin(): number {
    const [first = 0, second = 0] = this.groups.map((group) =>
      Math.min(...this.#excerpts.map((excerpt) => group.filter((index) => excerpt[index] !== undefined).length)),
    );
    return first > second ? first - this.dataShards : 0;
  }

  /** Adds a stripe (the shards' pieces of one block) of the part, and splits the groups whose pieces disagree in it. */
  async add(stripe: Readonly<Shards>): Promise<void> {
    const known = this.#members.size;
    stripe.forEach((piece, index) => piece && this.#members.add(index));
    if (this.#members.size > known) this.groups = await this.#search();
    for (let at = this.#mismatchIn(stripe); at !== undefined; at = this.#mismatchIn(stripe)) {
      const start = at;
      this.#excerpts.push(stripe.map((piece) => piece?.slice(start, start + EXCERPT_BYTES)));
      this.groups = await this.#search();
    }
  }

  #mismatchIn(stripe: Readonly<Shards>): number | undefined {
    for (const group of this.groups) {
      const at = firstMismatch(stripe, group, this.dataShards);
      if (at !== undefined) return at;
    }
    return undefined;
  }

  async #search(): Promise<ShardGroup[]> {
    const members = [...this.#members].sort((a, b) => a - b);
    if (!this.isDisputed) return [members];
    const groups: ShardGroup[] = [];
    let tests = 0;
    for (const subset of this.#subsets(members)) {
      if (groups.some((group) => subset.every((index) => group.includes(index)))) continue;
      if (this.#excerpts.every((excerpt) => firstMismatch(excerpt, subset, this.dataShards) === undefined))
        groups.push(subset);
      if (groups.length === GROUPS_MAX || ++tests === TESTS_MAX) break;
      if (tests % TESTS_PER_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    return groups;
  }

  /** All subsets of at least k members: larger ones first, and among equals those that leave out one node. */
  *#subsets(members: ShardGroup): Generator<ShardGroup, void> {
    const withoutNode = this.nodes.map((node) => members.filter((index) => !node.includes(index)));
    for (let size = members.length; size >= this.dataShards; size--) {
      yield* withoutNode.filter(({ length }) => length === size);
      yield* combinations(members, size);
    }
  }
}

function* combinations(values: ShardGroup, size: number): Generator<ShardGroup, void> {
  if (size === 0) {
    yield [];
    return;
  }
  for (const [at, first] of values.slice(0, values.length - size + 1).entries())
    for (const rest of combinations(values.slice(at + 1), size - 1)) yield [first, ...rest];
}
