import { expect, it } from 'vitest';

import { poolClasses, resizeArguments } from '../../../src/engine/cluster/index.js';

const OPTIONS = {
  listen: { host: undefined, port: 9000 },
  hosts: {
    addressesOf: (host: string) => Promise.resolve([host]),
    isOwnAddress: (address: string) => address === 'n1',
  },
  scheme: 'http',
  self: 'n1:9000',
} as const;

it.each([
  ['/a', 'http://n{1...4}/b', 'http://n1:9000/a resize-to http://n{1...4}/b', 'http://n{1...4}/b'],
  ['/a{1...2}', 'http://n2/a{1...2}', 'http://n1:9000/a{1...2} resize-to http://n2/a{1...2}', '/a{1...2}'],
  ['/a /b', '/c{1...4} /d{1...4}', '/a /b resize-to /c{1...4} /d{1...4}', '/c{1...4} /d{1...4}'],
  ['http://n{1...3}/a', 'http://n2/b', 'http://n{1...3}/a resize-to http://n2/b', '/b'],
  ['http://n2/a resize-to http://n{1...4}/b', '/a', 'http://n2/a resize-to http://n{1...4}/b', '/a'],
  ['http://n{1...2}/a', 'http://n1:9000/a http://n2:9000/a/', undefined, undefined],
])(
  'a resize yields the drive arguments for the restart with both layouts and for the final restart, or none if nothing changes: %s to %s',
  async (current, wanted, both, last) => {
    const steps = await resizeArguments(current.split(' '), wanted.split(' '), OPTIONS);
    expect([steps?.both.args.join(' '), steps?.to.args.join(' ')]).toEqual([both, last]);
  },
);

it('during a resize, a configured set size applies only to the layouts whose drive count it fits', async () => {
  const steps = await resizeArguments(['/a{1...8}'], ['/b{1...6}'], { ...OPTIONS, setDriveCount: '4' });
  expect(steps?.layout.pools).toMatchObject([{ setSize: 4 }, { setSize: 6 }]);
});

it('during a resize each layout has its own parity, and a configured parity must suit at least one layout', () => {
  const pools = [{ setSize: 1 }, { setSize: 16, isAdded: true }];
  const parities = (standard?: string): number[] =>
    pools.map((pool) => poolClasses(pools, { standard }, pool).standard);
  expect([parities(), parities('EC:6')]).toEqual([[0, 4], [0, 6]]); // prettier-ignore
  expect(() => parities('EC:9')).toThrow('too high');
});

it.each([
  ['/a', '/.mts;'],
  ['/a/.mts', '/.mts2;'],
])('a resize refuses to reuse the drive %s, and suggests an unused subdirectory of it', async (drive, name) => {
  await expect(resizeArguments([drive], [drive, '/b'], OPTIONS)).rejects.toMatchObject({
    hint: expect.stringContaining(name) as string,
  });
});
