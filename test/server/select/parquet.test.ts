import { expect, it } from 'vitest';
import { SelectError } from '../../../src/server/select/index.js';
import { AS_JSON, fixture, query, sourceOf } from '../../support/clients/select-query.js';

const input = { kind: 'parquet' } as const;
const types = fixture('types.parquet');
const groups = fixture('groups.parquet');

it('a query on Parquet returns the values of every column type without losing precision', async () => {
  expect((await query('SELECT * FROM S3Object', types, { input, output: AS_JSON })).split('\n')).toEqual([
    '{"id":1234567890123456789,"unsigned":18446744073709551615,"ratio":7,"price":12345678901234567890.12,' +
      '"day":"2024-02-29","micros":"2023-11-14T22:13:20.123456Z","nanos":"2023-11-14T22:13:20.123456789Z",' +
      '"time":"01:02:03.456789","binary":"text","fixed":"AAEC","tags":["a",null],"point":{"x":1,"y":2},"counts":{"a":1}}',
    '{"id":null,"unsigned":1,"ratio":0.5,"price":-0.5,"day":"1969-12-31","micros":"1969-12-31T23:59:59.999999Z",' +
      '"nanos":"1970-01-01T00:00:00Z","time":null,"binary":"/wA=","fixed":null,"tags":[],"point":null,"counts":null}',
    '',
  ]);
  const typed = "SELECT ratio / 2, s.point.x / 2, s.point.y / 4, price + 1 FROM S3Object s WHERE day = '2024-02-29'";
  expect(await query(typed, types, { input })).toBe('3.5,0,0.5,12345678901234567891.12\n');
});

it('a query on Parquet reads flat and nested columns across pages and row groups, each byte once', async () => {
  const source = sourceOf(groups);
  const rows = await query('SELECT * FROM S3Object', source, { input, output: AS_JSON });
  const expected = Array.from({ length: 30_000 }, (_, n) =>
    JSON.stringify({ n, city: ['Oslo', 'Rome', null][n % 3], items: Array<number>(n % 4).fill(n % 5) }),
  );
  expect(rows === `${expected.join('\n')}\n`).toBe(true);
  expect(source.readBytes).toBeLessThanOrEqual(groups.length + 8);
});

it('a query on Parquet reads only the footer for a count, and follows a FROM path', async () => {
  const source = sourceOf(groups);
  expect(await query('SELECT COUNT(*) FROM S3Object', source, { input })).toBe('30000\n');
  expect(source.readBytes).toBe(groups.readUInt32LE(groups.length - 8) + 16);
  expect(await query('SELECT i FROM S3Object[*].items[*] i LIMIT 4', groups, { input })).toBe('1\n2\n2\n3\n');
});

it('a query on Parquet with a ScanRange reads exactly the row groups that start in that range', async () => {
  const counts = [
    { start: 0, end: 4 },
    { start: 5, end: groups.length },
  ].map((range) => query('SELECT COUNT(*), MIN(n) FROM S3Object', groups, { input, range }));
  expect(await Promise.all(counts)).toEqual(['20000,0\n', '10000,20000\n']);
});

it('a query on Parquet reports corrupted files as client errors', async () => {
  await expect(query('SELECT * FROM S3Object', 'id,name\n1,a\n', { input })).rejects.toThrow('not a Parquet file');
  // Lists in lists that each claim 32 million items.
  const lists = Buffer.from(`19${'f980a0c20f'.repeat(20)}`, 'hex');
  const footer = Buffer.concat([Buffer.from('PAR1'), lists, Buffer.of(lists.length, 0, 0, 0), Buffer.from('PAR1')]);
  await expect(query('SELECT * FROM S3Object', footer, { input })).rejects.toThrow('metadata is truncated');
  const errors: unknown[] = [];
  for (let at = 4; at < types.length; at += 7) {
    const corrupted = types.map((byte, i) => (i === at ? byte ^ 0x15 : byte));
    await query('SELECT * FROM S3Object LIMIT 10', corrupted, { input }).catch((error: unknown) => errors.push(error));
  }
  expect(errors.length).toBeGreaterThan(20);
  expect(errors.filter((error) => !(error instanceof SelectError))).toEqual([]);
});
