/** Converts the Range header, the range of a copy and the partNumber parameter to byte ranges of an object. */
import { clientSize } from '../../../engine/content/index.js';
import type { ByteRange, ObjectInfo } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';

/**
 * Parses a single byte range. A header that is malformed or names several ranges is ignored, as HTTP specifies.
 *
 * @returns undefined for the whole object
 * @throws S3Error InvalidRange if the range is unsatisfiable
 */
export function parseRange(header: string | undefined, size: number): ByteRange | undefined {
  const match = header === undefined ? null : /^bytes=[ \t]*(\d*)-(\d*)[ \t]*$/i.exec(header);
  if (!match) return undefined;
  const [, first = '', last = ''] = match;
  if (first === '' && last === '') return undefined;
  if (first === '') {
    if (Number(last) === 0) throw unsatisfiable(header, size);
    // No Content-Range can describe a suffix of an empty object. Return it whole, so that tailing a log does not fail.
    if (size === 0) return undefined;
    const length = Math.min(Number(last), size);
    return { start: size - length, length };
  }
  const start = Number(first);
  const end = last === '' ? size - 1 : Math.min(Number(last), size - 1);
  if (last !== '' && Number(last) < start) return undefined;
  if (start >= size) throw unsatisfiable(header, size);
  return { start, length: end - start + 1 };
}

function unsatisfiable(header: string | undefined, size: number): S3Error {
  return new S3Error('InvalidRange', undefined, {
    fields: { ActualObjectSize: String(size), RangeRequested: (header ?? '').slice(0, 100) },
    headers: { 'Content-Range': `bytes */${size}` },
  });
}

/**
 * Parses `x-amz-copy-source-range`. The first and last offset are both required, and must lie within the source object.
 * @throws S3Error InvalidArgument
 */
export function parseCopyRange(header: string, size: number): ByteRange {
  const match = /^bytes=(\d+)-(\d+)$/.exec(header);
  const start = Number(match?.[1]);
  const end = Number(match?.[2]);
  if (!match || end < start) {
    throw new S3Error(
      'InvalidArgument',
      'The x-amz-copy-source-range value must be of the form bytes=first-last where first and last are the zero-based offsets of the first and last bytes to copy.',
    );
  }
  if (end >= size)
    throw new S3Error('InvalidArgument', `Range specified is not valid for source object of size: ${size}.`);
  return { start, length: end - start + 1 };
}

/**
 * The index of the requested part in `parts`; -1 if there is none. Clients that download part by part ask for the
 * numbers 1 to N, where N is the number of parts, even if the upload skipped numbers. So a number up to N is a
 * position, and only a larger one is looked up among the uploaded part numbers. With the uploaded parts 1, 5 and 9,
 * both 2 and 5 select the second part.
 */
export const partIndex = ({ parts }: ObjectInfo, number: number): number =>
  number <= parts.length ? number - 1 : parts.findIndex((part) => part.number === number);

/** The byte range of a part. An object that is not multipart is its own part 1. @throws S3Error InvalidPartNumber */
export function partRange(info: ObjectInfo, number: number): ByteRange {
  const wanted = partIndex(info, number);
  let start = 0;
  for (const [index, part] of info.parts.entries()) {
    const size = part.actualSize >= 0 ? part.actualSize : part.size;
    if (index === wanted) return { start, length: size };
    start += size;
  }
  // Empty objects in old formats have no parts.
  if (number === 1 && info.parts.length === 0) return { start: 0, length: clientSize(info) };
  throw new S3Error('InvalidPartNumber', undefined, {
    fields: { ActualPartCount: String(info.parts.length), PartNumberRequested: String(number) },
  });
}
