import { describe, expect, it } from 'vitest';
import { storedDocument } from '../../../../src/shared/encoding/index.js';

const document = storedDocument({
  name: 'test state',
  version: 2,
  schema: (v) => v.openFields({ cycle: v.number(), counts: v.optional(v.recordOf(v.number())) }),
});
const decode = (text: string | Uint8Array): unknown => document.decode(Buffer.from(text), 'mts/test.json');

describe('a stored document', () => {
  it('is written with its version and read without it', () => {
    const bytes = document.encode({ cycle: 3 });
    expect(Buffer.from(bytes).toString()).toBe('{"version":2,"cycle":3}');
    expect(decode(bytes)).toEqual({ cycle: 3 });
  });

  it('opens with an older version, with no version, and with fields of a later release', () => {
    expect(decode('{"version":1,"cycle":3}')).toEqual({ cycle: 3 });
    expect(decode('{"cycle":3,"counts":{"a":1}}')).toEqual({ cycle: 3, counts: { a: 1 } });
    expect(decode('{"version":2,"cycle":3,"added":true}')).toEqual({ cycle: 3, added: true });
  });

  it('can be a list', () => {
    const names = storedDocument({ name: 'list', version: 1, schema: (v) => v.array(v.string()) });
    expect(Buffer.from(names.encode(['a'])).toString()).toBe('["a"]');
    expect(names.decode(Buffer.from('["a"]'), 'mts/list.json')).toEqual(['a']);
    expect(() => names.decode(Buffer.from('{"version":2}'), 'mts/list.json')).toThrow('has version 2');
  });

  it('is refused with a newer version, whatever its fields are', () => {
    for (const text of ['{"version":3,"cycle":3}', '{"version":3,"cycles":[]}'])
      expect(() => decode(text)).toThrow(/^The test state .minio.sys\/mts\/test.json has version 3, .* Upgrade/);
  });

  it.each([
    ['', 'it is empty'],
    ['{"cycle":', 'it is not valid JSON'],
    [Buffer.from('{"cycle":1,"a":"\xff"}', 'latin1'), 'it is not valid JSON'],
    ['null', 'expected an object, found null'],
    ['[]', 'expected an object, found a list'],
    ['{}', 'cycle: required field is missing'],
    ['{"cycle":"3"}', 'cycle: expected a number, found a string'],
    ['{"cycle":3,"counts":[]}', 'counts: expected an object, found a list'],
    ['{"version":"2","cycle":3}', 'version: expected a whole number of at least 1'],
    ['{"version":0,"cycle":3}', 'version: expected a whole number of at least 1'],
  ])('is refused as corrupt: %s', (text, problem) => {
    expect(() => decode(text)).toThrow(`The test state .minio.sys/mts/test.json is corrupt (${problem})`);
    expect(() => decode(text)).toThrow(expect.objectContaining({ code: 'state-unreadable' }));
  });
});
