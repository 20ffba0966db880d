/** Converts data of Parquet's physical and logical types to the SQL values of S3 Select. */
import { isUtf8 } from 'node:buffer';
import type { ParquetParsers, SchemaElement, SchemaTree } from 'hyparquet';
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
import { reserve, reserveText } from '../memory.js';
import { Decimal } from '../values/decimal.js';
import { float, integer } from '../values/numbers.js';
import { DAY_SECONDS, Timestamp } from '../values/timestamp.js';
import { isStruct, WholeFloat, type Value } from '../values/value.js';
import { parseJsonValue } from './json-parser.js';
import { checkVariantMetadata, checkVariantValue } from './parquet-variant.js';

const DECIMAL_BYTES_MAX = 256;
const UUID_BYTES = 16;
/** The estimated bytes of heap for each byte of an encoded geometry, and for each item of a list that is converted. */
const [GEOMETRY_BYTES, ITEM_BYTES] = [32, 64];
const UNITS_PER_SECOND = { MILLIS: 1000n, MICROS: 1_000_000n, NANOS: 1_000_000_000n } as const;

export const PARSERS: ParquetParsers = {
  ...DEFAULT_PARSERS,
  timestampFromMilliseconds: (count) => Timestamp.fromEpoch(count, UNITS_PER_SECOND.MILLIS),
  timestampFromMicroseconds: (count) => Timestamp.fromEpoch(count, UNITS_PER_SECOND.MICROS),
  timestampFromNanoseconds: (count) => Timestamp.fromEpoch(count, UNITS_PER_SECOND.NANOS),
  dateFromDays: (days) => new Timestamp(days * DAY_SECONDS, '', 0, 'DATE'),
  stringFromBytes: textOrBase64,
  // JSON.parse would round 64-bit integers, and it cannot be stopped at the heap limit.
  jsonFromBytes: (bytes) => parseJsonValue(asBuffer(bytes)),
  geometryFromBytes: geometry,
  geographyFromBytes: geometry,
  uuidFromBytes: (bytes) => {
    if (bytes.length !== UUID_BYTES) throw new Error(`a UUID is not ${UUID_BYTES} bytes long`);
    return DEFAULT_PARSERS.uuidFromBytes(bytes) as unknown;
  },
};

function geometry(bytes: Uint8Array): unknown {
  reserve(bytes.length * GEOMETRY_BYTES);
  return DEFAULT_PARSERS.geometryFromBytes(bytes);
}

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Text if the bytes are valid UTF-8, else base64. Old writers store strings as binary without an annotation. */
function textOrBase64(bytes: Uint8Array): string {
  reserveText(bytes.length);
  const buffer = asBuffer(bytes);
  const text = buffer.toString();
  return text.includes('\ufffd') && !isUtf8(buffer) ? buffer.toString('base64') : text;
}

/** How a leaf column is decoded. */
export interface LeafType {
  /**
   * The column schema that is passed to hyparquet. Annotations such as DECIMAL are removed from it if hyparquet would
   * lose precision in converting them.
   */
  readonly element: SchemaElement;
  /** Applied to each non-null value that hyparquet returns. */
  readonly convert?: (value: unknown) => unknown;
  /** If true, hyparquet returns byte arrays as they are instead of decoding them as text. */
  readonly isBinary?: boolean;
}

/** @param schemaPath from the root to the leaf */
export function leafTypeOf(schemaPath: readonly SchemaTree[]): LeafType {
  const { element } = schemaPath.at(-1) as SchemaTree;
  const { converted_type: converted, logical_type: logical, ...physical } = element;
  const isInVariant = schemaPath.some((node) => node.element.logical_type?.type === 'VARIANT');
  if (isInVariant && (element.name === 'metadata' || element.name === 'value')) {
    const check = element.name === 'metadata' ? checkVariantMetadata : checkVariantValue;
    const convert = (value: unknown): unknown => {
      if (value instanceof Uint8Array) check(asBuffer(value));
      return value;
    };
    return { element, convert };
  }
  if (converted === 'DECIMAL' || logical?.type === 'DECIMAL') {
    const scale = logical?.type === 'DECIMAL' ? logical.scale : (element.scale ?? 0);
    return { element: physical, convert: (value) => new Decimal(unscaled(value), -scale), isBinary: true };
  }
  if (logical?.type === 'TIME' || converted === 'TIME_MILLIS' || converted === 'TIME_MICROS') {
    const unit = logical?.type === 'TIME' ? logical.unit : converted === 'TIME_MILLIS' ? 'MILLIS' : 'MICROS';
    const convert = (value: unknown): string =>
      Timestamp.fromEpoch(unscaled(value), UNITS_PER_SECOND[unit]).toString().slice('YYYY-MM-DDT'.length, -1);
    return { element: physical, convert };
  }
  if (logical?.type === 'DATE') return { element: { ...physical, converted_type: 'DATE' } };
  if (converted === 'BSON' || converted === 'INTERVAL') return { element: physical, isBinary: true };
  if (element.type === 'FLOAT' || element.type === 'DOUBLE' || logical?.type === 'FLOAT16')
    return { element, convert: (value) => float(value as number) };
  return { element };
}

/** Reads an integer that is given as a number, a bigint, or bytes in big-endian two's complement. */
function unscaled(value: unknown): bigint {
  if (!(value instanceof Uint8Array)) return BigInt(value as number | bigint);
  if (value.length > DECIMAL_BYTES_MAX) throw new Error(`a decimal is longer than ${DECIMAL_BYTES_MAX} bytes`);
  return BigInt.asIntN(value.length * 8, BigInt(`0x0${asBuffer(value).toString('hex')}`));
}

/** Converts what hyparquet has decoded or assembled. */
export function toValue(decoded: unknown): Value {
  if (typeof decoded === 'bigint') return integer(decoded);
  if (typeof decoded === 'number') return Number.isSafeInteger(decoded) ? decoded : float(decoded);
  if (typeof decoded !== 'object' || decoded === null) return (decoded ?? null) as Value;
  if (decoded instanceof Timestamp || decoded instanceof Decimal || decoded instanceof WholeFloat) return decoded;
  if (isStruct(decoded as Value)) return decoded as Value;
  if (Array.isArray(decoded)) {
    reserve(decoded.length * ITEM_BYTES);
    return decoded.map(toValue);
  }
  if (decoded instanceof Uint8Array) {
    reserveText(decoded.length);
    return asBuffer(decoded).toString('base64');
  }
  return new Map(Object.entries(decoded).map(([name, member]) => [name, toValue(member)]));
}
