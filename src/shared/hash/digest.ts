/**
 * Digests over a body that comes in chunks: on the calling thread for small bodies, in digest threads for large ones.
 */
import { createHash } from 'node:crypto';
import { createCrc } from './crc.js';
import { openThreadedDigest } from './digest-pool.js';
import type { Digest, DigestName, DigestValues, RangeOwner } from './digest-types.js';
import { Md5Scheduler, type ScheduledMd5 } from './md5-scheduler.js';

export { closeDigestThreads } from './digest-pool.js';

export interface DigestOptions {
  /**
   * Hash in a worker thread, which pays off for bodies above a few hundred KiB. The thread reads chunks in shared
   * memory in place; other chunks are copied.
   */
  readonly threaded: boolean;
  /**
   * True if other bodies are likely to be hashed at the same time. MD5 may then run in SIMD lanes, one body in each,
   * where eight bodies cost little more than one.
   */
  readonly prefersLanes?: boolean;
  /**
   * Supplies byte ranges of the body that each need their own SHA-256, such as signed chunks. Only a threaded digest
   * hashes them, and that digest must be created before the body is read.
   */
  readonly ranges?: RangeOwner | undefined;
}

let own: { readonly scheduler: Md5Scheduler | undefined } | undefined;
const ownScheduler = (): Md5Scheduler | undefined => (own ??= { scheduler: Md5Scheduler.create() }).scheduler;

export function createDigest(
  names: readonly DigestName[],
  { threaded, prefersLanes = false, ranges }: DigestOptions,
): Digest {
  if (threaded && names.length > 0) return openThreadedDigest(names, prefersLanes, ranges);
  const scheduler = prefersLanes && names.join() === 'md5' ? ownScheduler() : undefined;
  return scheduler ? scheduledDigest(scheduler.open()) : new InlineDigest(names);
}

const scheduledDigest = (md5: ScheduledMd5): Digest => ({
  update: (chunk) => new Promise<void>((resolve) => md5.update(chunk, resolve)),
  finish: () => new Promise((resolve) => md5.finish((value) => resolve(new Map([['md5', value]])))),
  close: () => md5.close(),
});

interface Hasher {
  update(chunk: Uint8Array): unknown;
  finish(): Uint8Array;
}

/** Computes on the thread that calls it; its calls return at once. */
export class InlineDigest implements Digest {
  readonly #hashers: readonly (readonly [DigestName, Hasher])[];

  constructor(names: readonly DigestName[]) {
    this.#hashers = names.map((name) => [name, openHasher(name)] as const);
  }

  update(chunk: Uint8Array): void {
    for (const [, hasher] of this.#hashers) hasher.update(chunk);
  }

  values(): DigestValues {
    return new Map(this.#hashers.map(([name, hasher]) => [name, hasher.finish()]));
  }

  finish(): Promise<DigestValues> {
    return Promise.resolve(this.values());
  }

  close(): void {
    // There is nothing to release.
  }
}

function openHasher(name: DigestName): Hasher {
  switch (name) {
    case 'crc32':
    case 'crc32c':
    case 'crc64nvme':
      return createCrc(name);
    case 'md5':
    case 'sha1':
    case 'sha256':
    case 'sha512': {
      const hash = createHash(name);
      return { update: (chunk) => hash.update(chunk), finish: () => hash.digest() };
    }
  }
}
