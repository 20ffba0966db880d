/** Parquet values that have a structure of their own, in files that are written here. */
import { expect, it } from 'vitest';
import { select } from '../../../src/server/select/select.js';
import { QueryQueue } from '../../../src/server/select/query-queue.js';
import { AS_JSON, query, requestOf, sourceOf } from '../../support/clients/select-query.js';

type Struct = { readonly [id: number]: Thrift };
type Thrift = number | bigint | string | Thrift[] | Struct;

const varint = (n: number): number[] => (n < 128 ? [n] : [(n & 127) | 128, ...varint(n >>> 7)]);
const TYPES: Record<string, number> = { number: 5, bigint: 6, string: 8, object: 12 };
const typeOf = (value: Thrift | undefined): number => (Array.isArray(value) ? 9 : (TYPES[typeof value] ?? 0));
const uint32 = (n: number): Buffer => Buffer.of(n, n >> 8, n >> 16, n >> 24);

function thrift(value: Thrift): Buffer {
  if (typeof value === 'string') return Buffer.concat([Buffer.from(varint(value.length)), Buffer.from(value)]);
  if (typeof value !== 'object') return Buffer.from(varint(2 * Number(value)));
  if (Array.isArray(value))
    return Buffer.concat([Buffer.of(0xf0 | typeOf(value[0]), value.length), ...value.map(thrift)]);
  const fields = Object.entries(value).flatMap(([id, field]) => [
    Buffer.of(typeOf(field), 2 * Number(id)),
    thrift(field),
  ]);
  return Buffer.concat([...fields, Buffer.of(0)]);
}

const [BYTE_ARRAY, FIXED_LEN_BYTE_ARRAY] = [6, 7];

/** One row with the field `a`, whose leaves are required byte arrays, all of fixed or all of variable length. */
function parquet(elements: Struct[], leaves: Record<string, Buffer>, footerFields: Struct = {}): Buffer {
  const type = elements.at(-1)![1]!;
  let body = Buffer.from('PAR1');
  const columns = Object.entries(leaves).map(([path, value]) => {
    const page = type === BYTE_ARRAY ? Buffer.concat([uint32(value.length), value]) : value;
    const header = thrift({ 1: 0, 2: page.length, 3: page.length, 5: { 1: 1, 2: 0, 3: 3, 4: 3 } });
    const [start, size] = [BigInt(body.length), BigInt(header.length + page.length)];
    body = Buffer.concat([body, header, page]);
    return { 2: start, 3: { 1: type, 2: [0], 3: path.split('.'), 4: 0, 5: 1n, 6: size, 7: size, 9: start } };
  });
  const schema = [{ 4: 'root', 5: 1 }, ...elements];
  const footer = thrift({ 1: 1, 2: schema, 3: 1n, 4: [{ 1: columns, 2: 1n, 3: 1n }], ...footerFields });
  return Buffer.concat([body, footer, uint32(footer.length), Buffer.from('PAR1')]);
}

const leaf = (name: string): Struct => ({ 1: BYTE_ARRAY, 3: 0, 4: name });
const uuid = (value: Buffer): Buffer =>
  parquet([{ ...leaf('a'), 1: FIXED_LEN_BYTE_ARRAY, 2: value.length, 10: { 14: {} } }], { a: value });
const json = (text: string): Buffer => parquet([{ ...leaf('a'), 6: 19 }], { a: Buffer.from(text) });
const variant = (metadata: string, value: string): Buffer =>
  parquet([{ 3: 0, 4: 'a', 5: 2, 10: { 16: {} } }, leaf('metadata'), leaf('value')], {
    'a.metadata': Buffer.from(metadata, 'hex'),
    'a.value': Buffer.from(value, 'hex'),
  });
const geo = (text: string, value: Buffer): Buffer => parquet([leaf('a')], { a: value }, { 5: [{ 1: 'geo', 2: text }] });
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

const ALL = 'SELECT * FROM S3Object';
const OPTIONS = { input: { kind: 'parquet' }, output: AS_JSON } as const;
const POINT = Buffer.from(`0101000000${'00'.repeat(16)}`, 'hex');

it.each([
  ['{"id":1234567890123456789,"2":[{"é":null}]}', json('{"id": 1234567890123456789, "2": [{"é": null}]}')],
  ['{"k":[7,"x"]}', variant('010100016b', '0201000009' + '03020002040c070578')],
  ['{"type":"Point","coordinates":[0,0]}', geo('{"columns":{"a":{"encoding":"WKB"}}}', POINT)],
])('a query reads a structured Parquet value as the JSON %s', async (expected, file) => {
  expect(await query(ALL, file, OPTIONS)).toBe(`{"a":${expected}}\n`);
});

it.each([
  ['nested more than 1000 levels', () => json(nested(1_000_000))],
  ['UUID is not 16 bytes', () => uuid(Buffer.alloc(1000))],
  ['VARIANT has more than', () => variant('010000', '130000f001')],
  ['VARIANT has more than', () => variant('c10000f001', '00')],
  // 40 nested arrays, in which both items point to the next array, so the decoded size doubles at each level.
  ['VARIANT has more than', () => variant('010000', `${'0302000000'.repeat(40)}00`)],
])(
  'a query refuses an oversized Parquet value before it fills the heap, with an error that contains "%s"',
  async (message, file) => {
    await expect(query(ALL, file(), OPTIONS)).rejects.toThrow(message);
  },
);

it('a query fails with OverMaxQueryMemory, instead of crashing, if GeoParquet metadata does not fit in the heap', async () => {
  const options = { signal: new AbortController().signal, queue: new QueryQueue({ heapMb: 64 }) };
  const run = async (): Promise<void> => {
    const source = sourceOf(geo(nested(4_000_000), POINT));
    for await (const { records } of select(requestOf(ALL, OPTIONS), source, options)) expect(records).toHaveLength(0);
  };
  await expect(run()).rejects.toMatchObject({ code: 'OverMaxQueryMemory' });
});
