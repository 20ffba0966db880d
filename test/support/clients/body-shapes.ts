/** Bodies that are as expensive to parse as their size allows: wide, deep, or with one costly thing repeated. */
import { gzipSync } from 'node:zlib';

import { writeZip } from '../../../src/shared/encoding/index.js';
import { formPart } from './table-requests.js';

export type Shapes = Readonly<Record<string, (size: number) => Buffer>>;

/** Builds a body of at most `size` bytes: `head`, as many repetitions of `unit` as fit, and `tail`. */
function filled(size: number, head: string, unit: string | ((index: number) => string), tail = ''): Buffer {
  const unitAt = typeof unit === 'string' ? () => unit : unit;
  const count = Math.max(0, Math.floor((size - Buffer.byteLength(head + tail)) / Buffer.byteLength(unitAt(0))));
  const units =
    typeof unit === 'string' ? unit.repeat(count) : Array.from({ length: count }, (_, i) => unit(i)).join('');
  return Buffer.from(head + units + tail);
}

const id = (index: number): string => index.toString(36).padStart(5, '0');

const objects = (size: number, character: string, length = Math.min(size / 1000 - 40, 16_000)): Buffer =>
  filled(size, '<Delete>', `<Object><Key>€${character.repeat(length / character.length)}</Key></Object>`, '</Delete>');

export const XML: Shapes = {
  wide: (size) => filled(size, '<Delete>', '<a/>', '</Delete>'),
  'wide within the limits': (size) => filled(size, '<Delete>', `<a>${'x'.repeat(size / 99_000)}</a>`, '</Delete>'),
  'wide in attributes': (size) =>
    filled(size, '<Delete>', `<a ${Array.from({ length: 1000 }, (_, i) => `a${i}="\t"`).join(' ')}/>`, '</Delete>'),
  deep: (size) => filled(size, '', '<a>'),
  'repeated line breaks': (size) => objects(size, '\r', size / 1000 - 20),
  'repeated entities': (size) => objects(size, '&amp;xxx', size / 1000 - 20),
  'repeated line breaks within the limits': (size) => objects(size, '\rxxxxxxx', size / 1000 - 20),
  'repeated quotes': (size) =>
    filled(Math.min(size, 2_000_000), '<Delete>', `<Object><Key>€${'"'.repeat(2000)}</Key></Object>`, '</Delete>'),
  'repeated brackets in CDATA': (size) => filled(size, '<Delete><![CDATA[', `${']a'.repeat(500)}<`, ']]></Delete>'),
};

export const JSON_SHAPES: Shapes = {
  wide: (size) => filled(size, '{', (i) => `"${id(i)}":{},`, '"z":0}'),
  'wide in one list': (size) => filled(size, '{"Statement":[', '{},', '{}]}'),
  'wide within the limits': (size) => filled(size, '{', (i) => `"${id(i)}":"${'x'.repeat(size / 59_000)}",`, '"z":0}'),
  deep: (size) => filled(size, '{"a":', '['),
  'repeated escapes': (size) => filled(size, '{"a":[', `"${'\\n'.repeat(Math.min(size / 8, 1e6))}",`, '0]}'),
  'repeated line breaks': (size) => filled(size, '{"a":[', `${'\n'.repeat(size / 100)}0,`, '0]}'),
  'repeated spaces': (size) => filled(size, '{', ' ', '}'),
};

const merges = Array.from({ length: 40 }, (_, i) => `a${i + 1}: &a${i + 1} {<<: [*a${i}, *a${i}]}\n`).join('');

export const YAML: Shapes = {
  wide: (size) => filled(size, '', (i) => `${id(i)}: 1\n`),
  'wide within the limits': (size) => filled(size, '', (i) => `${id(i)}: ${'x'.repeat(size / 3900)}\n`),
  deep: (size) => filled(size, '', '- '),
  'deep in brackets': (size) => filled(size, '', '['),
  'repeated errors': (size) => filled(size, '', ']'),
  'repeated commas': (size) => filled(size, '[', `,${' '.repeat(size / 19_000)}`, ']'),
  'repeated bad escapes': (size) => filled(size, 'a: "', '\\q', '"'),
  'repeated merges': (size) => filled(size, `a0: &a0 {k: v}\n${merges}#`, 'x'),
};

/** Settings, and URL-encoded forms. */
export const TEXT: Shapes = {
  wide: (size) => filled(size, 'api ', (i) => `${id(i)}=1 `),
  'wide in fields': (size) => filled(size, '', 'key=a&'),
  'wide in lines': (size) => filled(size, '', (i) => `notify_webhook:${id(i)} enable=off\n`),
  'wide within the limits': (size) =>
    filled(size, '', (i) => `notify_webhook:${id(i)} enable=off comment=${'x'.repeat(size / 990)}\n`, 'unknown'),
  deep: (size) => filled(size, 'site', ' name="x'),
  'repeated separators': (size) => filled(size, '', '&'),
  'repeated escapes': (size) => filled(size, 'bucket=vault&key=file', `&key=%E2%82%AC${'+'.repeat(size / 10_000)}`),
};

/**
 * ZIP archives of the given size. Each ends in something invalid, so that the server validates it but does not import
 * it.
 */
export const ZIP: Shapes = {
  ...Object.fromEntries(
    Object.entries(JSON_SHAPES).map(([name, shape]) => [
      name,
      (size: number) => writeZip([{ name: 'iam-assets/groups.json', bytes: shape(size - 1024) }]),
    ]),
  ),
  'wide in files': (size) =>
    writeZip(
      Array.from({ length: size / 300 }, (_, i) => ({ name: `${id(i)}/x`.padEnd(100, 'x'), bytes: Buffer.alloc(0) })),
    ),
  'repeated documents': (size) => {
    const bytes = filled(400_000, '<Tagging>', '<a/>', '</Tagging>');
    return writeZip(Array.from({ length: size / 401_000 }, (_, i) => ({ name: `${id(i)}/tagging.xml`, bytes })));
  },
};

export const FORM: Shapes = {
  wide: (size) => filled(size, '', '--boundary\r\n\r\n\r\n'),
  deep: (size) => filled(size, '--boundary\r\n', 'Content-Type: multipart/mixed; boundary=boundary\r\n'),
  'repeated fields': (size) => filled(size, '', (i) => formPart(id(i), '')),
};

function tarEntry(type: string, content: Buffer): Buffer {
  const header = Buffer.alloc(512);
  header.write('file');
  header.write(content.length.toString(8).padStart(11, '0'), 124);
  header.write(`        ${type}`, 148);
  header.write('ustar\u000000', 257);
  header.write(
    `${header
      .reduce((sum, byte) => sum + byte)
      .toString(8)
      .padStart(6, '0')}\0`,
    148,
  );
  return Buffer.concat([header, content, Buffer.alloc(-content.length & 511)]);
}

const records = (size: number): Buffer => filled(size, '', (i) => `11 ${id(i)}=v\n`);
const times = (count: number, bytes: Buffer): Buffer => Buffer.concat(Array.from({ length: count }, () => bytes));
const LINK = tarEntry('2', Buffer.alloc(0));

/** Gzipped tar archives. The given size is the size before compression. */
export const TAR: Shapes = {
  wide: (size) => gzipSync(times(size / 512, LINK)),
  deep: (size) => gzipSync(Buffer.concat([tarEntry('x', records(size / 2 - 1024)), LINK])),
  'repeated headers': (size) => gzipSync(times(16, tarEntry('g', records(size / 16)))),
};
