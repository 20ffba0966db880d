/** Opens the packages of a sealed stream as they come: many that lie one behind another in a thread. */
import { copyBytes, freeMemory } from '../../base/index.js';
import { openInThread } from '../cipher-pool.js';
import { damaged, openInPlace, PACKAGE_BYTES, streamNonceOf, type PackageRange } from '../dare.js';

/** Fewer packages are opened in less time than a thread is told of them. */
const THREADED_BYTES_MIN = 4 * PACKAGE_BYTES;

/**
 * Gives what the packages of a range hold; nothing of a package is given before its tag was found right. Each buffer is valid until the next is
 * asked for. Throws content-corrupt.
 *
 * @param stream the range in pieces of any size; those in shared memory are written over
 * @param sealedSize of the whole stream, whose last package must say that it is
 */
export async function* openPackages(
  stream: AsyncIterable<Uint8Array>,
  key: Uint8Array,
  sealedSize: number,
  { firstPackage, start, end }: Omit<PackageRange, 'skip'>,
): AsyncGenerator<Uint8Array, void> {
  const cutter = new PackageCutter(end - start);
  let number = firstPackage;
  let at = start;
  let streamNonce: Uint8Array | undefined;
  for await (const piece of stream) {
    for (const packages of cutter.cut(piece)) {
      streamNonce ??= streamNonceOf(packages);
      at += packages.length;
      const place = { key, streamNonce, number, isEnd: at === sealedSize };
      number += Math.ceil(packages.length / PACKAGE_BYTES);
      const { length, damage } =
        packages.length < THREADED_BYTES_MIN ? openInPlace(packages, place) : await openInThread(packages, place);
      if (length > 0) yield packages.subarray(0, length);
      if (damage !== undefined) throw damage;
    }
  }
  if (at < end) throw damaged('the stream is truncated');
}

/** Finds the whole packages in pieces of any size. */
class PackageCutter {
  /** A package that began in an earlier piece, as long as it will be, and how much of it is there. */
  #begun: Uint8Array | undefined;
  #begunLength = 0;

  /** @param left bytes that are still to come, packages to the end */
  constructor(private left: number) {}

  /** Packages one behind the other, to be opened in their place; valid until the next are asked for. */
  *cut(piece: Uint8Array): Generator<Uint8Array, void> {
    let rest = piece;
    if (this.#begun !== undefined) {
      rest = this.#goOn(this.#begun, piece);
      if (this.#begunLength < this.#begun.length) return;
      yield this.#begun;
      freeMemory(this.#begun);
      this.#begun = undefined;
    }
    const whole = rest.length === this.left ? rest.length : rest.length - (rest.length % PACKAGE_BYTES);
    if (whole > 0) {
      this.left -= whole;
      const packages = rest.subarray(0, whole);
      // What is not shared may be somebody's who reads it again: a small object, kept with its metadata.
      yield packages.buffer instanceof SharedArrayBuffer ? packages : copyOf(packages);
    }
    if (whole === rest.length) return;
    this.#begun = new Uint8Array(Math.min(PACKAGE_BYTES, this.left));
    this.left -= this.#begun.length;
    this.#begunLength = 0;
    this.#goOn(this.#begun, rest.subarray(whole));
  }

  /** Gives what of the piece belongs to later packages. */
  #goOn(begun: Uint8Array, piece: Uint8Array): Uint8Array {
    const taken = piece.subarray(0, begun.length - this.#begunLength);
    begun.set(taken, this.#begunLength);
    this.#begunLength += taken.length;
    return piece.subarray(taken.length);
  }
}

function copyOf(packages: Uint8Array): Uint8Array {
  const { length } = packages;
  const copy = new Uint8Array(length < THREADED_BYTES_MIN ? new ArrayBuffer(length) : new SharedArrayBuffer(length));
  copyBytes(packages, copy);
  return copy;
}
