import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodeWords } from '../../../../src/server/s3/response/encoded-words.js';

function decode(header: string): string {
  const pieces = header.split(' ').map((word) => {
    const [, letter = '', text = ''] = /^=\?UTF-8\?([qb])\?([^? ]*)\?=$/.exec(word) ?? [];
    if (letter === 'b') return Buffer.from(text, 'base64').toString('utf8');
    expect(letter).toBe('q');
    const latin1 = text
      .replaceAll('_', ' ')
      .replace(/=([0-9A-F]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
    return Buffer.from(latin1, 'latin1').toString('utf8');
  });
  return pieces.join('');
}

it('the header encoder leaves an ASCII header value unencoded', () => {
  for (const text of ['', 'a b', 'tab\there', '=?UTF-8?Q?a=C3=BC?=']) expect(encodeWords(text)).toBe(text);
});

it.each([
  ['grün', '=?UTF-8?q?gr=C3=BCn?='],
  ['你好', '=?UTF-8?q?=E4=BD=A0=E5=A5=BD?='],
  ['grün, 你好', '=?UTF-8?b?Z3LDvG4sIOS9oOWlvQ==?='],
  ['a=b?c_d\\é x+/-*!', '=?UTF-8?q?a=3Db=3Fc=5Fd\\=C3=A9_x+/-*!?='],
  [
    'Ein langer Name mit Umlauten wie ä und ö und ü und mehr Text',
    '=?UTF-8?q?Ein_langer_Name_mit_Umlauten_wie_=C3=A4_und_=C3=B6_und_=C3=BC_u?= =?UTF-8?q?nd_mehr_Text?=',
  ],
])('the header encoder writes %s as MinIO does', (text, encoded) => {
  expect(encodeWords(text)).toBe(encoded);
});

it('the header encoder produces RFC 2047 encoded words of at most 75 ASCII characters that decode to the original text', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme', maxLength: 200 }), (text) => {
      const encoded = encodeWords(`${text}ü`);
      expect(encoded).toMatch(/^[ -~]+$/);
      for (const word of encoded.split(' ')) expect(word.length).toBeLessThanOrEqual(75);
      expect(decode(encoded)).toBe(`${text}ü`);
    }),
  );
});
