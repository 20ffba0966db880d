import { gzipSync } from 'node:zlib';
import { parse } from 'csv-parse/sync';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AS_CSV, AS_JSON, CSV, fixture, query, sourceOf } from '../../support/clients/select-query.js';

const ALL = 'SELECT * FROM S3Object';
const LARGE = 'SELECT city, total FROM S3Object WHERE total > 100';
const TABLE = 'id,city,total\n1,"Zürich, CH",500\n2,Rome,20\n';
const NO_HEADER = { ...CSV, header: 'NONE' } as const;

describe('real-world files', () => {
  it.each([
    ['a byte order mark', `\ufeff${TABLE}`],
    ['CRLF', TABLE.replaceAll('\n', '\r\n')],
    ['CR', TABLE.replaceAll('\n', '\r')],
    ['blank lines and Ctrl-Z', `\n,,\n${TABLE.replaceAll('\n', '\n  \n')}\x1a`],
    ['padded names', TABLE.replace('city,total', ' City ,total ')],
    ['a space after each comma', 'id, city, total\n1, "Zürich, CH", 500\n2, Rome, 20'],
    ["Excel's sep= line", 'sep=;\r\nid;city;total\r\n1;Zürich, CH;500\r\n'],
    ['UTF-16 LE', Buffer.from(`\ufeff${TABLE}`, 'utf16le')],
    ['UTF-16 BE without a mark', Buffer.from(TABLE, 'utf16le').swap16()],
    ['placeholders for missing numbers', `${TABLE}3,Oslo,n/a\n4,Bern,\n5,Graz\n`],
  ])('reads a file with %s', async (_, content) => {
    expect(await query(LARGE, sourceOf(content, 3))).toBe('"Zürich, CH",500\n');
  });

  it.each([
    ['id;city;total\n1;Rome;5,5\n', LARGE, /has "id;city;total"\. Line 1 is separated by semicolons/],
    ['id\ttotal\n1\t5\n', ALL, /separated by tabs/],
    ['id;total\n1;5\n', 'SELECT _2 FROM S3Object', /separated by semicolons/],
    [`Sales\n\n${TABLE}`, 'SELECT COUNT(*) FROM S3Object', /Line 1 \("Sales"\) looks like a title.* on line 3/],
    [`Sales,,\n${TABLE}`, ALL, /looks like a title.* on line 2/],
    [`Exported,today,x\n${TABLE}`, LARGE, /Unknown column "city".* on line 2/],
    [
      TABLE,
      'SELECT totl FROM S3Object',
      /"totl"\. The header on line 1 has "id", "city", "total"\. Did you mean "total"/,
    ],
    ['id,name\n1,Ann\n', 'SELECT id FROM S3Object WHERE name = "Ann"', /value on line 2; write text in single quotes/],
    [TABLE, 'SELECT "CITY" FROM S3Object', /Unknown column "CITY"/],
    ['a,A\n1,2\n', 'SELECT COUNT(*) FROM S3Object WHERE b = 1', /Unknown column "b"/],
    ['ab,AB\n1,2\n', 'SELECT Ab FROM S3Object', /matches "ab" and "AB"/],
    ['a,a\n1,2\n', 'SELECT a FROM S3Object', /use one of _1, _2/],
    [Buffer.from(TABLE, 'latin1'), LARGE, /Line 2: "Z.rich, CH" is not valid UTF-8.*Latin-1/],
    [`${TABLE}3,"a\nb",1\n4,Oslo,"1,250.50"\n`, LARGE, /Line 6: "1,250.50" is not a number/],
    [`${TABLE}3,Oslo,(3)\n`, 'SELECT id FROM S3Object WHERE total = -3', /Line 4: "\(3\)" is not a number/],
    [`${TABLE}3,Oslo,n/a\n`, 'SELECT MAX(total) FROM S3Object', /Line 4: MAX cannot compare "n\/a" with "500"/],
    ['day\n31/01/2024\n', "SELECT * FROM S3Object WHERE day > '2024-01-01'", /Line 2: .* is not a timestamp/],
    [`${TABLE}3,"Oslo,1\n4,Bern,2\n`, ALL, /Line 4: A quoted field has no closing quote/],
    [`${TABLE}3,"Oslo,1\n4,"Bern",2\n`, ALL, /Line 4: A quoted field contains an unescaped quote/],
    [Buffer.from('a,b\nx,ü\n', 'latin1'), ALL, /Line 2: .* is not valid UTF-8/],
    [gzipSync(TABLE), ALL, /compressed with gzip/],
    [Buffer.from('89504e470d0a1a0a', 'hex'), ALL, /PNG image/],
  ])(
    'names the likely cause of a failing query, such as another delimiter, a title line, an encoding or a misspelt column: %j',
    async (content, expression, message) => {
      await expect(query(expression, content)).rejects.toThrow(message);
    },
  );

  it('does not decode the fields that a query does not use', async () => {
    expect(await query('SELECT SUM(total) FROM S3Object', Buffer.from(TABLE, 'latin1'))).toBe('520\n');
  });

  it('keeps every column of repeated, empty and numeric headers', async () => {
    expect(await query(ALL, '2026,x,x,,\n1,2,3,4,5,6\n', { output: AS_JSON })).toBe(
      '{"2026":"1","x":"2","_3":"3","":"4","_5":"5","_6":"6"}\n',
    );
    expect(await query(ALL, 'a,,\nx,y,z\n')).toBe('x,y,z\n');
  });

  it('suggests FileHeaderInfo=USE if a query names a column while the header is not used, and counts no rows in an empty object', async () => {
    await expect(query(LARGE, TABLE, { input: NO_HEADER })).rejects.toThrow('_1 to _3; set FileHeaderInfo to USE');
    expect(await query('SELECT COUNT(total) FROM S3Object', '')).toBe('0\n');
  });
});

describe('syntax', () => {
  it('honors comments, escapes, stray quotes and long delimiters', async () => {
    const input = { ...NO_HEADER, fieldDelimiter: '→', recordDelimiter: '||', escape: '\\', comments: '#' };
    const content = '#"||"a\\"→\\\\"→5" disk||"Al" Y→"||"';
    expect(await query(ALL, content, { input, output: AS_JSON })).toBe(
      '{"_1":"a\\"→\\\\","_2":"5\\" disk"}\n{"_1":"\\"Al\\" Y","_2":"||"}\n',
    );
  });

  it('quotes output fields only as needed, however the input quotes them', async () => {
    const content = '"a,b",c\n"a",c\n "a,b",c\nc,"a,b" \n5" disk,"a,b"\n';
    expect(await query(ALL, content, { input: NO_HEADER })).toBe('"a,b",c\na,c\n"a,b",c\nc,"a,b"\n"5"" disk","a,b"\n');
  });

  it('agrees with csv-parse on input and output, wherever the chunks end', async () => {
    const field = fc.string({ unit: fc.constantFrom('a', 'é', '😀', ',', '"', '\n', '\r\n', ' '), maxLength: 5 });
    const rows = fc.array(fc.tuple(field, field), { minLength: 1, maxLength: 8 });
    // The first 64 KiB are read in one piece to detect the format, so the test data must start after them.
    const padding = `#${'-'.repeat(66_000)}`;
    const property = fc.asyncProperty(
      rows,
      fc.integer({ min: 1, max: 9 }),
      fc.constantFrom('\n', '\r\n'),
      fc.boolean(),
      async (table, chunkBytes, end, quotesAll) => {
        const encode = (text: string): string => (/[,"\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
        const head = Buffer.from(`a,b${end}${padding}${end}`);
        const tail = sourceOf(table.map((row) => row.map(encode).join()).join(end), chunkBytes);
        const source = {
          size: head.length + tail.size,
          async *read() {
            yield head;
            yield* tail.read(0, tail.size);
          },
        };
        const output = await query(ALL, source, { input: { ...CSV, comments: '#' }, output: { ...AS_CSV, quotesAll } });
        expect(parse(output, { record_delimiter: '\n' })).toEqual(table);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it.each([',', 'x', '"x\n'])('refuses a record of more than 1 MiB that starts with %j', async (start) => {
    const source = sourceOf(`a\n${start}${start.at(-1)!.repeat(8_000_000)}`);
    await expect(query('SELECT COUNT(*) FROM S3Object', source)).rejects.toMatchObject({
      code: 'OverMaxRecordSize',
      message: expect.stringContaining('Line 2') as string,
    });
    expect(source.readBytes).toBeLessThan(3_000_000);
  });
});

describe('ScanRange', () => {
  it.each(['\n', '\r\n'])('gives each record to exactly one of two adjacent ranges (%j)', async (end) => {
    const content = ['\ufeffid,name', '1,é', '', '22,"b,c"', '333,d'].join(end);
    for (let cut = 0; cut <= Buffer.byteLength(content); cut++) {
      const parts = [
        { start: 0, end: cut },
        { start: cut + 1, end: 99 },
      ].map((range) => query('SELECT id FROM S3Object', sourceOf(content, 2), { range }));
      expect((await Promise.all(parts)).join('')).toBe('1\n22\n333\n');
    }
  });

  it('reads only the header and the range', async () => {
    const source = sourceOf(`n\n${'1234567\n'.repeat(500_000)}`);
    const range = { start: 2_000_000, end: 2_000_079 };
    expect(await query('SELECT COUNT(n) FROM S3Object', source, { range })).toBe('10\n');
    expect(source.readBytes).toBeLessThan(300_000);
  });

  it('is refused if it ends inside a record that spans several lines', async () => {
    const range = { start: 0, end: 3 };
    await expect(query(ALL, 'a\n"x\ny"\n', { range })).rejects.toMatchObject({ code: 'UnsupportedScanRangeInput' });
  });
});

describe('compression', () => {
  const bzip2 = fixture('lines.csv.bz2');

  it('reads gzip with several members', async () => {
    const content = Buffer.concat([gzipSync('a\n1\n'), gzipSync('2\n')]);
    expect(await query(ALL, content, { compression: 'GZIP' })).toBe('1\n2\n');
    await expect(query(ALL, content.subarray(0, -3), { compression: 'GZIP' })).rejects.toThrow('not valid gzip');
  });

  it('reads bzip2 with several blocks and streams', async () => {
    const lines = Array.from({ length: 25_000 }, (_, n) => `${n % 997},é${'x'.repeat(n % 7)}\n`);
    const rows = await query(ALL, sourceOf(bzip2, 1000), { input: NO_HEADER, compression: 'BZIP2' });
    expect(rows === `${lines.join('')}0,${'y'.repeat(600_000)}\n`).toBe(true);
  });

  it('detects truncated and corrupted bzip2', async () => {
    const flipped = [0, 3, 11, 15, 20, 60, 500, bzip2.length - 2].map((at) =>
      bzip2.map((byte, i) => (i === at ? byte ^ 0x10 : byte)),
    );
    for (const content of [bzip2.subarray(0, 400), ...flipped])
      await expect(query(ALL, content, { compression: 'BZIP2' })).rejects.toThrow('not valid BZIP2');
  });
});
