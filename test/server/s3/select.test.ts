import { gzipSync } from 'node:zlib';
import {
  CreateBucketCommand,
  PutObjectCommand,
  SelectObjectContentCommand,
  type SelectObjectContentCommandInput,
  type Stats,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { openApi, type ApiFixture } from '../../support/servers/api-fixture.js';

const TABLE = ['id,name', ...Array.from({ length: 20_000 }, (_, index) => `${index},name ${index}`)].join('\n');
const WIDE = 'é😀'.repeat(150_000);
const CSV = { FileHeaderInfo: 'USE' } as const;

let api: ApiFixture;
beforeAll(async () => {
  api = await openApi({ realTime: true });
  const s3 = api.client();
  await s3.send(new CreateBucketCommand({ Bucket: 'tables' }));
  for (const [Key, Body] of Object.entries({ 'a.csv': TABLE, 'a.csv.gz': gzipSync(TABLE), 'wide.csv': `a\n${WIDE}` }))
    await s3.send(new PutObjectCommand({ Bucket: 'tables', Key, Body }));
});
afterAll(() => api.close());

async function select(Expression: string, options: Partial<SelectObjectContentCommandInput> = {}) {
  const { Payload } = await api.client().send(
    new SelectObjectContentCommand({
      Bucket: 'tables',
      Key: 'a.csv',
      Expression,
      ExpressionType: 'SQL',
      InputSerialization: { CSV },
      OutputSerialization: { CSV: {} },
      ...options,
    }),
  );
  const events: string[] = [];
  let rows = '';
  let stats: Stats | undefined;
  for await (const event of Payload!) {
    // Keep-alive messages depend on the speed of the machine.
    if (event.Cont === undefined) events.push(Object.keys(event)[0]!);
    rows += Buffer.from(event.Records?.Payload ?? []).toString();
    stats ??= event.Stats?.Details;
  }
  return { rows, events, stats };
}

it('S3 Select sends Records events, then Stats and End, and Progress events on request', async () => {
  const compressed = { Key: 'a.csv.gz', InputSerialization: { CSV, CompressionType: 'GZIP' } } as const;
  expect(await select('SELECT name FROM S3Object WHERE id = 19999', compressed)).toEqual({
    rows: 'name 19999\n',
    events: ['Records', 'Stats', 'End'],
    stats: { BytesScanned: gzipSync(TABLE).length, BytesProcessed: TABLE.length, BytesReturned: 11 },
  });
  const all = await select('SELECT * FROM S3Object', { RequestProgress: { Enabled: true } });
  expect(all.rows.split('\n')).toHaveLength(20_001);
  expect(all.events.filter((name) => name === 'Records').length).toBeGreaterThan(1);
  expect(all.events).toContain('Progress');
});

it('S3 Select accepts an expression that is much longer than other XML values', async () => {
  const ids = Array.from({ length: 40_000 }, (_, n) => 19_999 + n).join();
  expect((await select(`SELECT name FROM S3Object WHERE id IN (${ids}) AND id > 0`)).rows).toBe('name 19999\n');
});

it('S3 Select splits a long row over several Records events without splitting a character', async () => {
  const { rows, events } = await select('SELECT a, a FROM S3Object', { Key: 'wide.csv' });
  expect(rows === `${WIDE},${WIDE}\n`).toBe(true);
  expect(events).toEqual(['Records', 'Records', 'Stats', 'End']);
});

it.each([
  [{ Start: 9, End: 17 }, '1\n'],
  [{ Start: TABLE.length - 16 }, '19999\n'],
  [{ End: 33 }, '19998\n19999\n'],
  [{ Start: 10 * TABLE.length }, ''],
])('S3 Select with a ScanRange returns the records that start inside the range: %j', async (ScanRange, rows) => {
  expect(await select('SELECT id FROM S3Object', { ScanRange })).toMatchObject({ rows });
});

it.each<[string, string, Partial<SelectObjectContentCommandInput>]>([
  ['ParseUnexpectedToken', 'SELECT FROM S3Object', {}],
  ['MissingHeaders', 'SELECT nme FROM S3Object', {}],
  ['EvaluatorInvalidArguments', 'SELECT id, name, 1 / (id - 19999) FROM S3Object', {}],
  ['UnsupportedSqlStructure', `SELECT ${'('.repeat(501)}1${')'.repeat(501)} FROM S3Object`, {}],
  ['InvalidRequestParameter', 'SELECT * FROM S3Object', { ScanRange: { Start: 2, End: 1 } }],
  ['InvalidRequestParameter', 'SELECT * FROM S3Object', { InputSerialization: { CSV, JSON: { Type: 'LINES' } } }],
  [
    'UnsupportedScanRangeInput',
    'SELECT * FROM S3Object',
    { ScanRange: { Start: 1 }, InputSerialization: { CSV, CompressionType: 'GZIP' } },
  ],
  ['NoSuchKey', 'SELECT * FROM S3Object', { Key: 'absent.csv' }],
])('S3 Select reports an invalid query with the error code %s', async (name, expression, options) => {
  await expect(select(expression, options)).rejects.toMatchObject({ name });
});

it('S3 Select evaluates an expression that is nested 500 levels deep', async () => {
  const expression = `SELECT ${'LOWER('.repeat(500)}name${')'.repeat(500)} FROM S3Object LIMIT 1`;
  expect(await select(expression)).toMatchObject({ rows: 'name 0\n' });
});
