import fc from 'fast-check';
import { expect, test } from 'vitest';
import { fromHeader, toHeader } from '../../../src/shared/client/header-text.js';
import { encodeWords } from '../../../src/server/s3/response/encoded-words.js';

const typed = fc
  .string({ unit: 'grapheme', minLength: 1 })
  .filter((text) => !/[\p{C}]/u.test(text) && !text.includes('=?'));

test('any text round-trips through an HTTP header, both as raw UTF-8 and as RFC 2047 encoded words', () => {
  fc.assert(
    fc.property(typed, (text) => {
      expect(fromHeader(toHeader(text))).toBe(text);
      expect(fromHeader(encodeWords(text))).toBe(text);
    }),
  );
});

test.each([
  ['=?utf-8?q?caf=C3=A9_noir?=', 'café noir'],
  ['=?UTF-8?B?5pel?= =?UTF-8?B?5pys?=', '日本'],
  ['plain =?iso-8859-1?Q?na=EFve?= text', 'plain naïve text'],
  ['=?no-such-charset?B?5pel?=', '=?no-such-charset?B?5pel?='],
  ['caf\u00e9 in Latin-1', 'café in Latin-1'],
])('the header value %s is decoded as %s', (header, text) => {
  expect(fromHeader(header)).toBe(text);
});
