import { describe, expect, it } from 'vitest';
import { parseAttributes, parseTags } from '../../../../src/cli/operations/input/attributes.js';

describe('--attr', () => {
  it.each([
    [
      'Cache-Control=max-age=9,public;Artist=Unknown; x=1',
      { 'cache-control': 'max-age=9,public', 'x-amz-meta-artist': 'Unknown', 'x-amz-meta-x': '1' },
    ],
    [`Content-Type='text/plain;charset=utf-8'`, { 'content-type': 'text/plain;charset=utf-8' }],
    [
      `Content-Disposition='attachment; filename="a b.txt"'; a=1`,
      { 'content-disposition': 'attachment; filename="a b.txt"', 'x-amz-meta-a': '1' },
    ],
    [`by=O'Brien;motto="I say; you say"`, { 'x-amz-meta-by': "O'Brien", 'x-amz-meta-motto': 'I say; you say' }],
    ['artist=Björk 日本;empty=;', { 'x-amz-meta-artist': 'Björk 日本', 'x-amz-meta-empty': '' }],
    ['X-Amz-Meta-Artist=as stat shows it', { 'x-amz-meta-artist': 'as stat shows it' }],
  ])('%s is parsed into headers', (text, headers) => {
    expect(parseAttributes([text])).toEqual(headers);
  });

  it('may be given several times; the last value of a name wins', () => {
    expect(parseAttributes(['a=1;b=2', 'a=3'])).toEqual({ 'x-amz-meta-a': '3', 'x-amz-meta-b': '2' });
    expect(parseAttributes(undefined)).toEqual({});
  });

  it.each([
    ['novalue', 'has no value'],
    ['a=1;novalue', 'has no value'],
    ['Content-Type=text/plain; charset=utf-8', 'is a parameter of the content-type value'],
    ['Content-Disposition=attachment; filename=a.txt', 'is a parameter of the content-disposition value'],
    ['ключ=1', 'not a valid metadata name'],
    ['a=one\r\nx-amz-acl: public-read', 'line break'],
  ])('%j is refused: it %s', (text, reason) => {
    expect(() => parseAttributes([text])).toThrow(reason);
  });
});

describe('--tags', () => {
  it('are encoded for their header', () => {
    expect(parseTags(['a=b&c d=e/f'])).toBe('a=b&c%20d=e%2Ff');
    expect(parseTags(['lang=c++&town=M%C3%BCnchen&town=Köln', 'x='])).toBe('lang=c%2B%2B&town=K%C3%B6ln&x=');
    expect(parseTags(undefined)).toBeUndefined();
    expect(parseTags([''])).toBeUndefined();
  });

  it.each([
    ['bad', 'has no value'],
    ['=value', 'has no value'],
    ['a=b, c=d', 'does not allow in tags'],
    ['share=50%', 'does not allow in tags'],
    [`a=${'x'.repeat(257)}`, 'too long'],
    [Array.from({ length: 11 }, (_, number) => `k${number}=v`).join('&'), 'at most 10 tags'],
  ])('are refused if one lacks a key or value, has a forbidden character, or exceeds a limit: %s', (text, reason) => {
    expect(() => parseTags([text])).toThrow(reason);
  });
});

it('--attr ignores empty entries, and --tags accepts the longest key, the longest value and ten tags', () => {
  expect(parseAttributes([';a=1;;b=2'])).toEqual(parseAttributes(['a=1;b=2']));
  expect(() => parseAttributes(['=1'])).toThrow('has no value');
  const tags = [`${'k'.repeat(128)}=${'v'.repeat(256)}`, ...Array.from({ length: 9 }, (_, index) => `${index}=1`)];
  expect(parseTags([tags.join('&')])?.split('&')).toHaveLength(10);
});
