/** Writes a Parquet file with one row group of DOUBLE columns, in Thrift's compact protocol. */
type Field = readonly [type: number, bytes: Buffer];

const PAGE_ROWS = 125_000;

const varint = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)]);
const i32 = (value: number): Field => [5, Buffer.from(varint(2 * value))];
const i64 = (value: number): Field => [6, Buffer.from(varint(2 * value))];
const text = (value: string): Field => [8, Buffer.from([value.length, ...Buffer.from(value)])];
const list = (...items: Field[]): Field => [
  9,
  Buffer.concat([Buffer.of((items.length << 4) | items[0]![0]), ...items.map(([, bytes]) => bytes)]),
];

function struct(fields: Readonly<Record<number, Field>>): Field {
  const ids = Object.keys(fields).map(Number);
  const members = ids.flatMap((id, at) => [
    Buffer.of(((id - (ids[at - 1] ?? 0)) << 4) | fields[id]![0]),
    fields[id]![1],
  ]);
  return [12, Buffer.concat([...members, Buffer.of(0)])];
}

/** Every page of the columns `c0`, `c1`, ... has the numbers from 0 to 124,999, which take 1 MB. */
export function parquetFile(columnCount: number, pageCount: number): Buffer {
  const values = Buffer.from(Float64Array.from({ length: PAGE_ROWS }, (_, row) => row).buffer);
  const dataPage = struct({ 1: i32(PAGE_ROWS), 2: i32(0), 3: i32(3), 4: i32(3) });
  const [, header] = struct({ 1: i32(0), 2: i32(values.length), 3: i32(values.length), 5: dataPage });
  const column = Buffer.concat(Array.from({ length: pageCount }, () => [header, values]).flat());
  const names = Array.from({ length: columnCount }, (_, index) => text(`c${index}`));
  const [rows, size] = [i64(pageCount * PAGE_ROWS), i64(column.length)];
  const chunks = names.map((name, index) => {
    const at = i64(4 + index * column.length);
    return struct({
      2: at,
      3: struct({ 1: i32(5), 2: list(i32(0)), 3: list(name), 4: i32(0), 5: rows, 6: size, 7: size, 9: at }),
    });
  });
  const leaves = names.map((name) => struct({ 1: i32(5), 3: i32(0), 4: name }));
  const [, footer] = struct({
    1: i32(1),
    2: list(struct({ 4: text('schema'), 5: i32(columnCount) }), ...leaves),
    3: rows,
    4: list(struct({ 1: list(...chunks), 2: i64(columnCount * column.length), 3: rows })),
  });
  const [magic, length] = [Buffer.from('PAR1'), Buffer.alloc(4)];
  length.writeUInt32LE(footer.length);
  return Buffer.concat([magic, ...names.map(() => column), footer, length, magic]);
}
