/** Records the files that the test has written, and derives the states in which a command may leave them. */
import { gzipSync } from 'node:zlib';
import { copies, hasRemoteSource, prints, type Case } from './case.js';
import type { Random } from './random.js';
import { MIB } from './stores.js';

/** The directory or prefix that commands read, and the one that they write. */
export const [FROM, TO] = ['data', 'copy'];

/** Files up to this size take the fast path. */
const SMALL_BYTES = 128 * 1024;
const PART_BYTES = 16 * MIB;
export const MANY = 64;

/** A file or object below `FROM`, with its counterpart below `TO`. */
export class Subject {
  /** Every state of the source in order; undefined while it is deleted. */
  readonly states: (Buffer | undefined)[];
  /** The first state that the running command can have seen. */
  firstVisible = 0;
  /** The target before the first command. */
  old: Buffer | undefined;
  /** What a concurrent command writes to the same target. */
  rival: Buffer | undefined;
  /** False if a flag excludes it from the command. */
  isSelected = true;

  constructor(
    readonly name: string,
    content: Buffer | undefined,
  ) {
    this.states = [content];
  }

  get source(): string {
    return `${FROM}/${this.name}`;
  }

  get target(): string {
    return `${TO}/${this.name}`;
  }

  get latest(): Buffer | undefined {
    return this.states.at(-1);
  }

  get visibleStates(): (Buffer | undefined)[] {
    return this.states.slice(this.firstVisible);
  }
}

export function contentOf(spec: Case, size: number, random: Random): Buffer {
  const isEncoded = spec.layout === 'gzip' && hasRemoteSource(spec);
  return isEncoded ? gzipSync(random.bytes(size), { level: 0 }) : random.bytes(size);
}

/** The last subject is the largest. */
export function subjectsOf(spec: Case, random: Random): Subject[] {
  const sizes = sizesOf(spec, random);
  return sizes.map((size, index) => {
    const directory = spec.isRecursive ? ['2024/', '2025/', '2025/deep/', ''][(sizes.length - 1 - index) % 4] : '';
    const name = `${directory}file ${index}${index % 2 === 0 ? '.log' : '.txt'}`;
    const subject = new Subject(name, contentOf(spec, size, random));
    // An old target of the same size can only be told from the source by its content.
    const oldSize = size > 0 && size < 2 * MIB && random.chance(0.6) ? subject.latest!.length : random.between(20, 999);
    if (spec.hasOldTarget) subject.old = random.bytes(oldSize);
    return subject;
  });
}

function sizesOf(spec: Case, random: Random): number[] {
  const tiny = (): number => random.between(20, 12_000);
  const medium = (): number => random.between(SMALL_BYTES + 2, 1_200_000);
  switch (spec.size) {
    case 'tiny':
      return [tiny()];
    case 'medium':
      return [medium()];
    case 'mixed':
      if (spec.command === 'rm') return [0, tiny(), tiny(), tiny()];
      return copies(spec) || spec.command === 'watch'
        ? [0, tiny(), SMALL_BYTES + random.between(-1, 1), medium()]
        : [spec.fault.name === 'no fault' ? 0 : medium()];
    case 'many':
      return Array.from({ length: MANY }, () => (prints(spec) ? SMALL_BYTES + tiny() : tiny()));
    case 'large':
      // `pipe` runs with parts of 5 MiB, and a copy between servers keeps the source's parts.
      if (spec.command === 'pipe') return [10 * MIB + random.pick([0, 1, medium()])];
      if (spec.route === 'relay' && spec.layout === 'equal-parts') return [5 * MIB + medium()];
      return [PART_BYTES + random.pick([1, medium(), medium()])];
    case 'huge':
      return [random.pick([3, 3, 4, 9]) * PART_BYTES + random.pick([-1, 0, 1, medium()])];
  }
}
