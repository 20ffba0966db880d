/**
 * Generates tables and typed queries. It stays within what MinIO and mts are meant to answer alike; the differences
 * are listed in docs/reference/s3-select.md.
 */
import fc from 'fast-check';

export type Format = 'CSV' | 'JSON';
export type Row = Readonly<Record<string, string | number | boolean>>;

const WORDS = ['north', 'North', 'south east', 'a,b', 'say "hi"', "it's", 'Zürich', '東京', 'x_y', '50%', 'two\nlines'];
const ZONES = ['Z', '+02:00', '-07:00', '+05:30'];

const int = (min: number, max: number): fc.Arbitrary<number> => fc.integer({ min, max });
const oneOf = <T>(...values: T[]): fc.Arbitrary<T> => fc.constantFrom(...values);
const quote = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** Days up to the 28th exist in every month. */
const timeText = fc
  .tuple(int(1990, 2030), int(0, 11), int(1, 28), int(0, 86_399), oneOf(...ZONES))
  .map(
    ([year, month, day, second, zone]) =>
      new Date(Date.UTC(year, month, day, 0, 0, second)).toISOString().slice(0, 19) + zone,
  );

/** Numbers that end in .25 or .75 are exact in binary and never look like integers. */
const fraction = int(-200, 200).map((n) => n / 2 + 0.25);

export const row: fc.Arbitrary<Row> = fc.record({
  a: int(-20, 120),
  b: int(1, 30),
  price: fraction,
  word: oneOf(...WORDS),
  flag: fc.boolean(),
  at: timeText,
});

/** Joins literal text and generated parts. */
function sql(texts: TemplateStringsArray, ...parts: fc.Arbitrary<string | number>[]): fc.Arbitrary<string> {
  return fc.tuple(...parts).map((values) => texts.reduce((all, text, i) => `${all}${values[i - 1]}${text}`));
}

const list = (item: fc.Arbitrary<string | number>): fc.Arbitrary<string> =>
  fc.array(item, { minLength: 1, maxLength: 3 }).map((items) => items.join(', '));

/** @param sample a record of the table */
export function queries(format: Format, sample: Row): fc.Arbitrary<string> {
  // Without SIMD instructions, MinIO reads every JSON number as a float.
  const intColumn = (name: string) => oneOf(`CAST(s.${name} AS INT)`, ...(format === 'CSV' ? [`s.${name}`] : []));
  const word = oneOf(...WORDS.map(quote));
  const operator = oneOf('=', '!=', '<', '<=', '>', '>=');
  const not = oneOf('', 'NOT ');
  const time = fc.oneof(oneOf('CAST(s.at AS TIMESTAMP)'), sql`CAST('${timeText}' AS TIMESTAMP)`);
  const later = sql`DATE_ADD(${oneOf('year', 'month', 'day', 'hour', 'minute', 'second')}, ${int(-40, 40)}, ${time})`;
  const part = oneOf('YEAR', 'MONTH', 'DAY', 'HOUR', 'MINUTE', 'SECOND', 'TIMEZONE_HOUR', 'TIMEZONE_MINUTE');

  const text = (depth: number): fc.Arbitrary<string> => {
    if (depth === 0) return fc.oneof(oneOf('s.word', 's."word"'), word);
    const inner = text(depth - 1);
    return fc.oneof(
      inner,
      sql`${oneOf('LOWER', 'UPPER')}(${inner})`,
      sql`SUBSTRING(${inner} FROM ${int(1, 4)} FOR ${int(0, 5)})`,
      sql`TRIM(${oneOf('LEADING', 'TRAILING', 'BOTH')} 'nhs' FROM ${inner})`,
      sql`COALESCE(NULL, ${inner})`,
    );
  };
  const integer = (depth: number): fc.Arbitrary<string> => {
    if (depth === 0) return fc.oneof(intColumn('a'), intColumn('b'), int(-9, 99).map(String));
    const inner = integer(depth - 1);
    return fc.oneof(
      inner,
      sql`${inner} ${oneOf('+', '-', '*')} ${inner}`,
      sql`(${inner}) ${oneOf('/', '%')} ${intColumn('b')}`,
      sql`CHAR_LENGTH(${text(depth - 1)})`,
      sql`EXTRACT(${part} FROM ${fc.oneof(time, later)})`,
      sql`DATE_DIFF(${oneOf('year', 'day', 'hour', 'minute')}, ${time}, ${time})`,
    );
  };
  const price = oneOf('s.price', 'CAST(s.price AS FLOAT)');
  const number = fc.oneof(
    integer(2),
    price,
    sql`${price} ${oneOf('+', '-', '*')} ${integer(0)}`,
    sql`${integer(0)} / 4.0`,
  );
  const condition = (depth: number): fc.Arbitrary<string> => {
    if (depth > 0) {
      const inner = condition(depth - 1);
      return fc.oneof(inner, sql`${inner} ${oneOf('AND', 'OR')} ${inner}`, sql`${not}(${inner})`);
    }
    return fc.oneof(
      sql`${number} ${operator} ${fc.oneof(integer(1), fraction)}`,
      sql`s.a ${operator} s.b`,
      sql`${text(1)} ${operator} ${word}`,
      sql`${time} ${operator} ${later}`,
      sql`${integer(1)} ${not}BETWEEN ${int(-5, 20)} AND ${int(10, 90)}`,
      sql`s.b IN (${list(int(1, 30))})`,
      sql`s.word IN (${list(word)})`,
      sql`s.word ${not}LIKE ${oneOf("'%th'", "'s%'", "'_orth'", "'%o%'", "'Z_rich'", "'%'")}`,
      sql`s.flag = ${oneOf('TRUE', 'FALSE')}`,
      sql`s.word IS ${not}NULL`,
    );
  };
  const columns = fc.oneof(oneOf('*'), list(fc.oneof(number, text(2))), list(fc.oneof(number, text(2))));
  const aggregates = list(fc.oneof(oneOf('COUNT(*)', 'COUNT(s.word)'), sql`${oneOf('AVG', 'MIN', 'MAX')}(${number})`));
  return fc.oneof(
    { weight: 5, arbitrary: sql`SELECT ${columns} FROM S3Object s WHERE ${condition(2)}${oneOf('', '', ' LIMIT 5')}` },
    sql`SELECT ${aggregates} FROM S3Object s WHERE ${condition(1)}`,
    // At least one record must match, because MinIO and mts return different results for a SUM over no records.
    sql`SELECT SUM(${number}), COUNT(*) FROM S3Object s WHERE ${condition(1)} OR s.b = ${oneOf(sample['b'] as number)}`,
  );
}
