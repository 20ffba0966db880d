import { expect, it } from 'vitest';

import { defineSchema, readDictionary } from '../../../../src/shared/encoding/index.js';

const schema = defineSchema((v) => v.dictionary(v.string(), v.array(v.string())));
/** About a megabyte of entries, one per line. Their strings contain characters that look like the end of an entry. */
const lines = Array.from(
  { length: 20_000 },
  (_, index) => `"name${index}": ${JSON.stringify(['},"a\\', '{[', 'x'.repeat(20)])}`,
);
const read = (text: string, left = Infinity): Promise<Map<string, string[]>> => readDictionary(schema, text, { left });

it('the incremental JSON reader reads a large object in parts as JSON.parse reads it whole', async () => {
  const text = `{${lines.join(',\n')}}`;
  expect(Object.fromEntries(await read(text))).toEqual(JSON.parse(text));
});

it('the incremental JSON reader finds errors in any part, with their line', async () => {
  await expect(read(`{${lines.join(',\n')},\n"last": 1}`)).rejects.toThrow('line 20001: last: expected a list');
  await expect(read(`{${lines.join(',\n')},\n"name0": []}`)).rejects.toThrow('duplicate field "name0"');
  await expect(read(`{"long": ["${'x'.repeat(300_000)}"],}`)).rejects.toThrow('invalid JSON');
  await expect(read(`{${lines.join(',\n')}`)).rejects.toThrow('invalid JSON');
});

it('the incremental JSON reader refuses more values than the budget allows', async () => {
  await expect(read(`{${lines.join(',')}}`, 50_000)).rejects.toThrow('too many entries');
});
