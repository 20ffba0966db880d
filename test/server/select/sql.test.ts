import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AS_JSON, JSON_TO_JSON, query } from '../../support/clients/select-query.js';

const PEOPLE = `name,age,city,joined
Ada,36,"London, UK",2020-01-02T03:04:05Z
Bob,17,Paris,2021-05-06T00:00:00Z
Eve,,Rome,2019-01-01T00:00:00Z
"O""Neil",51,Cork,2022-12-31T23:59:59Z
`;

/** The value of an expression, as JSON. */
async function valueOf(expression: string): Promise<string> {
  const record = '{"n":null,"i":7,"f":7.0,"tags":["a","b"],"nine":"9","ten":"10"}';
  const row = await query(`SELECT ${expression} AS v FROM S3Object s`, record, JSON_TO_JSON);
  return row === '{}\n' ? 'MISSING' : row.slice('{"v":'.length, -2);
}

describe('values', () => {
  it.each([
    ['7 / 2', '3'],
    ['-7 / 2', '-3'],
    ['-7 % 2', '-1'],
    ['7.0 / 2', '3.5'],
    ['s.i / 2', '3'],
    ['s.f / 2', '3.5'],
    ['(3.5 * 2) / 2', '3.5'],
    ["CAST('7' AS FLOAT) / 2", '3.5'],
    ['1 + 2 * 3 - -4', '11'],
    ['9007199254740992 + 1', '9007199254740993'],
    ['3037000499 * 3037000499', '9223372030926249001'],
    ['-9223372036854775808', '-9223372036854775808'],
    ['1234567890123456789 = 1234567890123456790', 'false'],
    ["CAST('1234567890123456789.9' AS INT)", '1234567890123456789'],
    ['CAST(-2.9 AS INT)', '-2'],
    ["CAST('0.1' AS DECIMAL) + 0.2", '0.3'],
    ['CAST(2 AS DECIMAL) / 3', `0.${'6'.repeat(37)}7`],
    ["CAST('TRUE' AS BOOL)", 'true'],
    ['s.nine < s.ten', 'false'],
    ['s.nine < 10', 'true'],
    ['s.absent', 'MISSING'],
    ['s.n', 'null'],
    ['s.absent IS NULL', 'true'],
    ['s.n IS MISSING', 'false'],
    ['s.n = NULL', 'null'],
    ['NOT s.absent = 1', 'null'],
    ['s.n > 1 OR TRUE', 'true'],
    ['s.n > 1 AND FALSE', 'false'],
    ['s.n + 1', 'null'],
    ['s.n NOT BETWEEN 1 AND 2', 'null'],
    ["s.n NOT LIKE 'a'", 'null'],
    ['1 NOT IN (2, NULL)', 'null'],
    ['1 IN (1.0, NULL)', 'true'],
    ["s.i IN ('7', 'x')", 'true'],
    ["'b' IN s.tags[*]", 'true'],
    ["'c' IN s.tags", 'false'],
    ["s.tags = ['a', 'b']", 'true'],
    ['s.n IS NOT TRUE', 'true'],
    ['COALESCE(MISSING, NULL, 2)', '2'],
    ['NULLIF(MISSING, NULL)', 'null'],
    ['NULLIF(1, NULL)', '1'],
    ["NULLIF(1, '1')", '1'],
    ["CASE s.i WHEN 1 THEN 'one' WHEN 7 THEN 'seven' END", '"seven"'],
    ['CASE WHEN s.n THEN 1 / 0 ELSE 2 END', '2'],
    ["SUBSTRING('123456789', -4, 10)", '"12345"'],
    ["SUBSTRING('a😀c' FROM 2 FOR 1)", '"😀"'],
    ["CHAR_LENGTH('a😀')", '2'],
    ["TRIM(TRAILING '12' FROM '112a221')", '"112a"'],
    ["'50%' LIKE '50!%' ESCAPE '!'", 'true'],
    ["'it''s' || 1", '"it\'s1"'],
    ["CAST('2010-01-01T03:04:05.123456+07:08' AS TIMESTAMP)", '"2010-01-01T03:04:05.123456+07:08"'],
    ["TO_TIMESTAMP('2010-01-01 03:04:05')", '"2010-01-01T03:04:05Z"'],
    ['`2010-01-01T01:00+01:00` = `2010T`', 'true'],
    ['`2010-01-01T00:00:00.000000001Z` > `2010T`', 'true'],
    ['EXTRACT(HOUR FROM `2010-01-01T03:04:05+07:08`)', '3'],
    ['EXTRACT(TIMEZONE_HOUR FROM `2010-01-01T03:04:05-07:08`)', '-7'],
    ['EXTRACT(TIMEZONE_MINUTE FROM `2010-01-01T03:04:05+07:08`)', '8'],
    ['DATE_ADD(month, 13, `2010T`)', '"2011-02T"'],
    ['DATE_ADD(month, 1, `2024-01-31`)', '"2024-02-29"'],
    ['DATE_ADD(hour, 1, `2017T`)', '"2017-01-01T01:00Z"'],
    ['DATE_ADD(second, 1, `2017-01-02T03:04:05.006-02:00`)', '"2017-01-02T03:04:06.006-02:00"'],
    ['DATE_ADD(day, 1, s.n)', 'null'],
    ['DATE_DIFF(year, `2010-12-31`, `2011-01-01`)', '0'],
    ['DATE_DIFF(month, `2011T`, `2010T`)', '-12'],
    ['DATE_DIFF(day, `2010-01-01T23:00Z`, `2010-01-02T01:00Z`)', '0'],
    ["TO_STRING(`1969-07-20T20:18Z`, 'MMMM d, y h:m a')", '"July 20, 1969 8:18 PM"'],
    ["TO_STRING(`1969-07-20T20:18+08:00`, 'y-MM-dd''T''H:m:ssXXXXX')", '"1969-07-20T20:18:00+08:00"'],
    ["TO_STRING(`1969-07-20T20:18:01.123456Z`, 'SSSS n X xx')", '"1234 123456000 Z +0000"'],
  ])('the expression %s evaluates to %s', async (expression, value) => {
    expect(await valueOf(expression)).toBe(value);
  });

  it.each([
    ['9223372036854775807 + 1', 'does not fit in a 64-bit integer'],
    ['CAST(1e19 AS INT)', 'does not fit in a 64-bit integer'],
    ['1 / 0', 'Line 1: Division by zero'],
    ["CAST('0x10' AS INT)", '"0x10" cannot be cast to INT'],
    ["TO_TIMESTAMP('2023-02-29')", 'is not a timestamp'],
    ['DATE_ADD(year, 1e18, `2010T`)', 'outside the years'],
  ])('an overflow, a division by zero or an invalid cast fails with the reason: %s', async (expression, message) => {
    await expect(valueOf(expression)).rejects.toThrow(message);
  });

  it('arithmetic on 64-bit integers gives the same results as BigInt, and fails on overflow', async () => {
    const operand = fc.oneof(
      fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
      fc.bigInt(-(2n ** 53n), 2n ** 53n),
      fc.bigInt(-99n, 99n),
    );
    const property = fc.asyncProperty(operand, operand.filter(Boolean), async (a, b) => {
      for (const [operator, exact] of Object.entries({ '+': a + b, '-': a - b, '*': a * b, '/': a / b, '%': a % b })) {
        const result = await query(`SELECT a ${operator} b FROM S3Object`, `a,b\n${a},${b}`).catch(() => 'overflow');
        expect(result).toBe(BigInt.asIntN(64, exact) === exact ? `${exact}\n` : 'overflow');
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 100 });
  });

  it('a LIKE pattern matches the same strings as the equivalent regular expression', async () => {
    const word = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 6 });
    const property = fc.asyncProperty(
      word('a', 'b', '😀'),
      word('a', 'b', '😀', '%', '%', '_'),
      async (text, pattern) => {
        const expected = new RegExp(`^${pattern.replaceAll('%', '.*').replaceAll('_', '.')}$`, 'u').test(text);
        expect(await valueOf(`'${text}' LIKE '${pattern}'`)).toBe(String(expected));
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});

describe('queries', () => {
  it.each([
    ['SELECT * FROM S3Object LIMIT 1', 'Ada,36,"London, UK",2020-01-02T03:04:05Z\n'],
    ['SELECT s.* FROM S3Object[*] AS s LIMIT 0;', ''],
    ['select S.NAME from s3object s where s.age > 20', 'Ada\n"O""Neil"\n'],
    ['SELECT name FROM S3Object WHERE NOT age > 20', 'Bob\n'],
    ["SELECT name FROM S3Object WHERE city LIKE '%o%' AND NOT name = 'Ada'", 'Eve\n"O""Neil"\n'],
    ["SELECT name FROM S3Object WHERE name IN ('Bob', 'Eve') OR age BETWEEN 50 AND 60", 'Bob\nEve\n"O""Neil"\n'],
    ['SELECT _1, _9, _3 FROM S3Object LIMIT 1', 'Ada,,"London, UK"\n'],
    ["SELECT AVG(CAST(age AS INT)), COUNT(*) FROM S3Object WHERE age <> ''", '34.666666666666664,3\n'],
    ["SELECT 'all', SUM(age), MIN(age), MAX(name), MAX(age) - 1 FROM S3Object", 'all,104,17,"O""Neil",50\n'],
    ['SELECT COUNT(*), SUM(age), MAX(age) FROM S3Object WHERE age > 99', '0,,\n'],
    ["SELECT SUBSTRING(city FROM 1 FOR 3) || '.', EXTRACT(YEAR FROM joined) FROM S3Object LIMIT 1", 'Lon.,2020\n'],
    ["SELECT DATE_DIFF(day, joined, '2020-01-05T03:04:05Z') FROM S3Object LIMIT 1", '3\n'],
    ['SELECT COUNT(*) FROM S3Object WHERE joined < UTCNOW() OR joined >= UTCNOW()', '4\n'],
  ])('return the expected rows for %s', async (expression, rows) => {
    expect(await query(expression, PEOPLE)).toBe(rows);
  });

  it('compare two CSV columns as numbers or timestamps if both contain such values', async () => {
    const table = 'a,b\n9,10\n100,20\n5,\nb,a\n2020-01-01T01:00+02:00,2020-01-01T00:00Z\n';
    expect(await query('SELECT * FROM S3Object WHERE a > b', table)).toBe('100,20\nb,a\n');
    expect(await query('SELECT a FROM S3Object WHERE 50 BETWEEN b AND a LIMIT 1', table)).toBe('100\n');
    expect(await query("SELECT a FROM S3Object WHERE a = '7'", 'a\n007\n7\n')).toBe('7\n');
  });

  it('keep 64-bit integers exact in conditions and aggregates', async () => {
    const table = 'id\n1234567890123456789\n1234567890123456790\n';
    expect(await query('SELECT id FROM S3Object WHERE id IN (1, 1234567890123456790)', table)).toBe(
      '1234567890123456790\n',
    );
    expect(await query('SELECT MIN(id), SUM(id) FROM S3Object', table)).toBe(
      '1234567890123456789,2469135780246913579\n',
    );
  });

  it('name a repeated output column by its position, such as _2', async () => {
    expect(await query('SELECT a, a, a + 1 FROM S3Object', 'a\n1', { output: AS_JSON })).toBe(
      '{"a":"1","_2":"1","_3":2}\n',
    );
  });

  it('accept keywords such as case, count and year as column names', async () => {
    expect(await query('SELECT case, count, s.from, year FROM S3Object s', 'case,count,from,year\n1,2,3,4')).toBe(
      '1,2,3,4\n',
    );
  });

  it.each([
    ['SELEC name FROM S3Object', 'at position 1, "SELEC name'],
    ['SELECT name FROM People', 'the only table is S3Object'],
    ['SELECT name FROM S3Object WHERE', 'at its end: expected a value'],
    ["SELECT 'name FROM S3Object", 'the closing quote is missing'],
    ['SELECT constructor(name) FROM S3Object', 'unknown function CONSTRUCTOR'],
    ['SELECT LOWER(name, 1) FROM S3Object', 'wrong number of arguments for LOWER'],
    ['SELECT DISTINCT name FROM S3Object', 'does not support DISTINCT'],
    ['SELECT name FROM S3Object ORDER BY name', 'does not support ORDER BY'],
    ['SELECT s.*, name FROM S3Object s', 'cannot be combined'],
    ['SELECT age + COUNT(*) FROM S3Object', 'together with aggregate functions'],
    ['SELECT SUM(COUNT(*)) FROM S3Object', 'cannot be nested'],
    ['SELECT s.name FROM S3Object', '"s" is not the table alias'],
    ['SELECT CAST(name AS INT) FROM S3Object', 'Line 2: "Ada" cannot be cast to INT'],
  ])('an invalid query is refused with a message that names its mistake: %s', async (expression, message) => {
    await expect(query(expression, PEOPLE)).rejects.toThrow(message);
  });
});

describe('large expressions', () => {
  const count = (condition: string): Promise<string> =>
    query(`SELECT COUNT(*) FROM S3Object WHERE ${condition}`, 'a\n1\n');

  it('with nested BETWEEN evaluate each operand once', async () => {
    expect(await count(`${'('.repeat(100)}a${' BETWEEN FALSE AND TRUE)'.repeat(100)}`)).toBe('1\n');
  });

  it('may be a long chain of operators, which does not count against the nesting limit', async () => {
    expect(await count(`${'a = 0 OR '.repeat(5000)}${'1 + '.repeat(5000)}a = 5001`)).toBe('1\n');
  });

  it.each(['(', 'NOT ', '- ', 'LOWER(', '[', 'a[0]'])(
    'are refused if they nest 10,000 levels of %s',
    async (opening) => {
      const condition = opening === 'a[0]' ? `a${'[0]'.repeat(10_000)}` : opening.repeat(10_000);
      await expect(count(condition)).rejects.toMatchObject({ code: 'UnsupportedSqlStructure' });
    },
  );

  it('are refused if they would build a huge string or row', async () => {
    const table = `a\n${'x'.repeat(1_000_000)}`;
    for (const separator of [' || ', ', '])
      await expect(query(`SELECT ${Array(100).fill('a').join(separator)} FROM S3Object`, table)).rejects.toMatchObject({
        code: 'OverMaxRecordSize',
      });
  });
});
