/** hyparquet trusts the counts and offsets in a VARIANT, so they are checked before it decodes one. */
import { SelectError } from '../errors.js';
import { JSON_DEPTH_MAX, RECORD_VALUES_MAX } from '../limits.js';
import { reserve } from '../memory.js';

const [PRIMITIVE, SHORT_STRING, OBJECT] = [0, 1, 2];
const LONG_STRING = 16;
/** The estimated bytes of heap for each decoded value, apart from its text. */
const VALUE_BYTES = 160;

function ensure(condition: boolean): void {
  if (!condition) throw new Error('a VARIANT value is truncated or nested too deeply');
}

function unsigned(bytes: Buffer, at: number, width: number): number {
  ensure(at + width <= bytes.length);
  return bytes.readUIntLE(at, width);
}

function checkCount(count: number): void {
  if (count > RECORD_VALUES_MAX)
    throw new SelectError('OverMaxRecordSize', `A Parquet VARIANT has more than ${RECORD_VALUES_MAX} values`);
}

/** Checks the metadata of a VARIANT, which is the dictionary of its member names. */
export function checkVariantMetadata(bytes: Buffer): void {
  const width = (unsigned(bytes, 0, 1) >> 6) + 1;
  const count = unsigned(bytes, 1, width);
  checkCount(count);
  const textBytes = unsigned(bytes, 1 + (count + 1) * width, width);
  ensure(textBytes <= bytes.length);
  reserve(count * VALUE_BYTES + 2 * textBytes);
}

/** Checks the decoded size of a value. Offsets may overlap, so a short value can decode to a very large one. */
export function checkVariantValue(bytes: Buffer): void {
  let [valueCount, textBytes] = [0, 0];
  const visit = (at: number, depth: number): void => {
    ensure(depth <= JSON_DEPTH_MAX);
    const byte = unsigned(bytes, at, 1);
    const [type, header] = [byte & 3, byte >> 2];
    if (type === PRIMITIVE && header === LONG_STRING) textBytes += unsigned(bytes, at + 1, 4);
    if (type === PRIMITIVE || type === SHORT_STRING) return;
    const countWidth = header & (type === OBJECT ? 16 : 4) ? 4 : 1;
    const count = unsigned(bytes, at + 1, countWidth);
    checkCount((valueCount += count));
    const width = (header & 3) + 1;
    const offsets = at + 1 + countWidth + (type === OBJECT ? count * (((header >> 2) & 3) + 1) : 0);
    const values = offsets + (count + 1) * width;
    for (let i = 0; i < count; i++) visit(values + unsigned(bytes, offsets + i * width, width), depth + 1);
  };
  visit(0, 0);
  reserve(valueCount * VALUE_BYTES + 2 * textBytes);
}
