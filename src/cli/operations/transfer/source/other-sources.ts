/** The sources that are neither a whole file nor a whole object. */
import type { Readable } from 'node:stream';
import { assert } from '../../../../shared/base/index.js';
import { partSize, type ByteRange } from '../parts.js';
import { collect, type Source } from './source.js';

const UNCHECKED = {
  state: '',
  isRemote: false,
  hasRanges: false,
  digests: [],
  parts: () => Promise.resolve(undefined),
  confirm: () => Promise.resolve(),
  close: () => Promise.resolve(),
} as const;

/** A pipe or a device, which can be read once. */
export function streamSource(name: string, chunks: Readable): Source {
  let isRead = false;
  const open = (): AsyncIterable<Uint8Array> => {
    assert(!isRead, 'a stream is read once');
    isRead = true;
    return chunks;
  };
  const close = (): Promise<void> => Promise.resolve(void chunks.destroy());
  return { ...UNCHECKED, name, sizeBytes: undefined, open, read: () => collect(open()), close };
}

/** A source for one range of `source`. It has no stored digest to be verified by. Closing it closes `source`. */
export function sliceOf(source: Source, range: ByteRange): Source {
  if (range.first === 0 && partSize(range) === (source.sizeBytes ?? Infinity)) return source;
  const shifted = <R extends ByteRange>(inner: R): R => ({
    ...inner,
    first: inner.first + range.first,
    last: inner.last + range.first,
  });
  return {
    ...UNCHECKED,
    name: source.name,
    isRemote: source.isRemote,
    sizeBytes: range.last === Infinity ? undefined : partSize(range),
    open: (inner) => source.open(shifted(inner)),
    read: () => (partSize(range) === 0 ? Promise.resolve(Buffer.alloc(0)) : collect(source.open(range))),
    confirm: (segments) => source.confirm(segments.map(shifted)),
    close: () => source.close(),
  };
}
