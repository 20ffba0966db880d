import fc from 'fast-check';
import { expect, it } from 'vitest';
import { scaled } from '../../support/soak.js';
import { AS_CSV, JSON_TO_JSON, query, sourceOf } from '../../support/clients/select-query.js';

const ALL = 'SELECT * FROM S3Object';
const RULES = '{"Rules":[{"id":"1"},{"expr":"y > x"},{"id":"2"}]}\n{"created":"June 27"}';

it.each([
  [
    'SELECT s.a, s.b.c[1] AS d FROM S3Object s',
    '{"a":1,"b":{"c":[1,2]}}\n{"a":"}{ü",\n "b":null} [{"A":3}]',
    '{"a":1,"d":2} {"a":"}{ü"} {"a":3}',
  ],
  [
    ALL,
    '\ufeff{"2":1234567890123456789,"1":[18446744073709551616],"__proto__":0}\r\n',
    '{"2":1234567890123456789,"1":[18446744073709551616],"__proto__":0}',
  ],
  [ALL, '{"a":12345678901234567.89,"b":0.1234567890123456789}', '{"a":12345678901234567.89,"b":0.1234567890123456789}'],
  ['SELECT id FROM S3Object[*].Rules[*].id', RULES, '{"id":"1"} {} {"id":"2"} {}'],
  ['SELECT id FROM S3Object[*].Rules[*].id WHERE id IS NOT MISSING', RULES, '{"id":"1"} {"id":"2"}'],
  ['SELECT _1.created FROM S3Object[*]', RULES, '{} {"created":"June 27"}'],
  ['SELECT r.id FROM S3Object[*].rules[2] r LIMIT 1', RULES, '{"id":"2"}'],
  ['SELECT s.Rules[*].id FROM S3Object s LIMIT 1', RULES, '{"id":["1",null,"2"]}'],
  ['SELECT v.n FROM S3Object[*].users.* v', '{"users":{"a":{"n":1},"b":{"n":2}}}', '{"n":1} {"n":2}'],
  ['SELECT SUM(n) FROM S3Object[*][*] n', '[1,2] [] [3]', '{"_1":6}'],
  ['SELECT s."a", s[\'B\'] FROM S3Object s', '{"A":1,"B":2}', '{"B":2}'],
])('the query %s returns the expected rows from JSON input', async (expression, content, rows) => {
  expect((await query(expression, content, JSON_TO_JSON)).trim().replaceAll('\n', ' ')).toBe(rows);
});

it('a query on JSON keeps the position of missing and equally named columns in CSV output', async () => {
  const content = '{"src":{"city":"Oslo"},"dst":{"city":"Rome"}}\n{"dst":{"city":[1,2]}}';
  const rows = await query('SELECT s.src.city, s.dst.city FROM S3Object s', content, {
    ...JSON_TO_JSON,
    output: AS_CSV,
  });
  expect(rows).toBe('Oslo,Rome\n,"[1,2]"\n');
});

it.each([
  ['{"a":1}\n\n{"a":1,}\n', 'Line 3: Invalid JSON: expected a name in double quotes but found "}"'],
  ['{"a":1}\n{"a":2\n{"a":3}\n', 'Line 2: Invalid JSON on line 3: expected "," or "}"'],
  ['{"a":1}\n{"a":"x\n', 'Line 2: Invalid JSON: expected a closing quote but found a line break'],
  ['{"a":1}\n{"b":NaN}\n', 'Line 2: Invalid JSON: expected a value but found "NaN}"'],
  ['[{"a":1},\n{"a":2}', 'Line 2: Invalid JSON: expected "," or "]" but found the end of the object'],
  ['{"a":"\\x"}', 'Line 1: Invalid JSON: invalid escape sequence'],
  [Buffer.from('{}\n{"a":"ü"}', 'latin1'), 'Line 2: "\ufffd" is not valid UTF-8'],
  ['['.repeat(100_000), 'nested more than 1000 levels'],
])('a query on JSON names the line of an error (case %#)', async (content, message) => {
  await expect(query('SELECT a FROM S3Object', content, JSON_TO_JSON)).rejects.toThrow(message);
});

it.each(['31/01/2024', '45322'])(
  'a query on JSON refuses to compare the date %s with an ISO date as text',
  async (day) => {
    const rows = query("SELECT * FROM S3Object WHERE day > '2024-01-01'", JSON.stringify({ day }), JSON_TO_JSON);
    await expect(rows).rejects.toThrow(`Line 1: "${day}" is not a timestamp`);
  },
);

it('a query on JSON reads the same values as JSON.parse, however the input is split into chunks', async () => {
  // The first 64 KiB are read in one piece to detect the format, so the test data must start after them.
  const head = Buffer.from(`{"other":"${'x'.repeat(66_000)}",`);
  const property = fc.asyncProperty(
    fc.array(fc.jsonValue({ stringUnit: 'binary', maxDepth: 3 })),
    fc.integer({ min: 1, max: 9 }),
    fc.constantFrom(0, 1),
    async (values, chunkBytes, indent) => {
      const items = values.map((v) => ({ skipped: v, v }));
      const tail = sourceOf(JSON.stringify({ before: values, items }, null, indent).slice(1), chunkBytes);
      const source = {
        size: head.length + tail.size,
        async *read() {
          yield head;
          yield* tail.read(0, tail.size);
        },
      };
      const rows = await query('SELECT i.v FROM S3Object[*].items[*] i', source, JSON_TO_JSON);
      const parsed = rows
        .split('\n')
        .slice(0, -1)
        .map((row) => (JSON.parse(row) as { v: unknown }).v);
      expect(parsed).toEqual(JSON.parse(JSON.stringify(values)));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: scaled(15, 150) });
});

it('a query on a JSON document above the record size limit succeeds if it streams an array or selects only small members', async () => {
  const content = `{"name":"big","items":[${'0,'.repeat(2_100_000)}1]}`;
  const source = sourceOf(content);
  expect(await query('SELECT * FROM S3Object[*].items[*] LIMIT 1', source, JSON_TO_JSON)).toBe('{"_1":0}\n');
  expect(source.readBytes).toBeLessThan(200_000);
  expect(await query('SELECT name FROM S3Object', content, JSON_TO_JSON)).toBe('{"name":"big"}\n');
  await expect(query(ALL, content, JSON_TO_JSON)).rejects.toMatchObject({ code: 'OverMaxRecordSize' });
});

it('a query on JSON gives each line to exactly one of two adjacent scan ranges', async () => {
  const content = '{"a":1}\r\n\n  {"a":2} {"a":3}\n{"a":4}';
  for (let cut = 0; cut <= content.length; cut++) {
    const parts = [
      { start: 0, end: cut },
      { start: cut + 1, end: 99 },
    ].map((range) => query(ALL, sourceOf(content, 2), { ...JSON_TO_JSON, output: AS_CSV, range }));
    expect((await Promise.all(parts)).join('')).toBe('1\n2\n3\n4\n');
  }
});
