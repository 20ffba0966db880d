import { expect, it } from 'vitest';

import { spaceReport, type SpaceCount } from '../../../src/shared/space/index.js';

const use = (bytes: number, inodes = 0) => ({ bytes, inodes });
const count = (more: Partial<SpaceCount>): SpaceCount => ({
  fileSystems: [],
  uncounted: [],
  buckets: [],
  rest: {},
  ...more,
});
const UNCOUNTED = [{ drive: '/d3', reason: 'offline' }];

it('the space report has no figures until a drive is counted', () => {
  expect(spaceReport([count({ uncounted: UNCOUNTED })], 0, 0)).toEqual({ drives: 1, uncounted: UNCOUNTED });
});

it('the space report sums the erasure sets, counts a shared file system once, and shows unexplained space as the remainder', () => {
  const { drives, counted } = spaceReport(
    [
      count({
        fileSystems: [{ id: 'shared', atMs: 2, ...use(1000, 100) }],
        buckets: [
          { bucket: 'small', tally: { current: use(10, 1) } },
          { bucket: 'large', tally: { current: use(0.5, 2) } },
        ],
        rest: { system: use(7, 3), unreadable: use(0, 4) },
      }),
      count({
        fileSystems: [
          { id: 'shared', atMs: 1, ...use(900, 90) },
          { id: 'own', atMs: 1, ...use(500, 50) },
        ],
        uncounted: UNCOUNTED,
        buckets: [{ bucket: 'large', tally: { current: use(19.5, 2), orphaned: use(5, 1) } }],
      }),
    ],
    100,
    130,
  );
  expect({ ...counted, of: drives }).toMatchObject({
    ageMs: 30,
    drives: 3,
    of: 4,
    fileSystems: 2,
    unreadable: 4,
    used: use(1500, 150),
    buckets: [
      { bucket: 'large', ...use(25, 5), current: 20, orphaned: 5 },
      { bucket: 'small', ...use(10, 1), current: 10, orphaned: 0 },
    ],
  });
  expect(counted?.categories.filter(({ bytes }) => bytes > 0)).toEqual([
    { category: 'current', ...use(30, 5) },
    { category: 'orphaned', ...use(5, 1) },
    { category: 'system', ...use(7, 3) },
    { category: 'remainder', ...use(1458, 141) },
  ]);
});

it('the space report uses its own count of inodes if a file system reports none, and never gives its figures a negative age', () => {
  const fileSystems = [
    { id: 'btrfs', atMs: 0, ...use(100, 0) },
    { id: 'xfs', atMs: 0, ...use(100, 50) },
  ];
  expect(spaceReport([count({ fileSystems, rest: { system: use(7, 3) } })], 10, 5).counted).toMatchObject({
    ageMs: 0,
    used: use(200, 3),
  });
});
