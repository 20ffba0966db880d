import { expect, it } from 'vitest';
import { BUCKET, Life } from '../life.js';
import { healingOf } from './healing-life.js';

it.each([
  ['live-1', ['live-1', 'live-1/a']],
  ['live-1/', ['live-1/a']],
  ['live-10', ['live-10/b']],
  ['live', ['live-1', 'live-1/a', 'live-10/b']],
])('a heal of %s selects the exact key, or else the prefix', async (prefix, looked) => {
  await using life = await Life.begin(4);
  for (const key of ['live-1', 'live-1/a', 'live-10/b', 'other']) await life.put(key, Buffer.from(key));
  const keys: string[] = [];
  const options = { recursive: true, isDryRun: true, scan: 'normal', remove: false } as const;
  for await (const { type, object } of healingOf(life).heal({ bucket: BUCKET, prefix }, options))
    if (type === 'object') keys.push(object);
  expect(keys.sort()).toEqual(looked);
});
