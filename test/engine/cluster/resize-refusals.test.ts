/** The drive arguments that a resize refuses, and those with which a server must not start during one. */
import { expect, it } from 'vitest';

import { readMark, resizeHint, resizeRefusal } from '../../../src/engine/cluster/identity/resize-mark.js';
import { markDrives, resizeArguments, unmarkDrives } from '../../../src/engine/cluster/index.js';
import { FreshDeployment } from '../../support/drives/deployment.js';

const OPTIONS = {
  listen: { host: undefined, port: 9000 },
  hosts: {
    addressesOf: (host: string) => Promise.resolve([host]),
    isOwnAddress: (address: string) => address === 'n1',
  },
  scheme: 'http',
  self: 'self:9000',
} as const;
const words = (text: string): string[] => text.split(' ').filter(Boolean);
const stepsOf = (current: string, wanted: string): ReturnType<typeof resizeArguments> =>
  resizeArguments(words(current), words(wanted), OPTIONS);

it.each([
  ['/a', '', 'the new drives are required'],
  ['/a', '/a resize-to /b', 'the new drives are required'],
  ['/a', '/b{1...1000} /c{1...25}', 'at most 1024'],
  ['/a', 'https://n{1...4}/b', 'this server uses http'],
  ['/a', '/b c', '"c" is a relative path'],
  ['http://n{1...2}/a', '/b', '"/b" does not name its node'],
  ['/a resize-to /b', '/c', 'another resize is in progress'],
])(
  'a resize is refused if the new drive arguments are missing or unusable, or another resize is running: "%s" to "%s"',
  async (current, wanted, message) => {
    await expect(stepsOf(current, wanted)).rejects.toThrow(message);
  },
);

it.each([
  ['/a resize-to /b', '/b', { isReversed: false, from: { args: ['/a'] }, to: { args: ['/b'] } }],
  ['/a resize-to /b', '/a/', { isReversed: true, from: { args: ['/b'] }, to: { args: ['/a'] } }],
  ['/a', '/b{1...1024}', { isReversed: false, both: { nodes: [] } }],
  [
    '/a%1',
    'http://n{1...2}/b',
    {
      from: { nodes: ['n1:9000'], args: ['/a%1'] },
      both: { nodes: ['n1:9000', 'n2:9000'], args: ['http://n1:9000/a%251', 'resize-to', 'http://n{1...2}/b'] },
    },
  ],
])(
  'planning a resize yields the old, combined and new drive arguments, and recognizes a reversal of a running resize: "%s" to "%s"',
  async (current, wanted, steps) => {
    expect(await stepsOf(current, wanted)).toMatchObject(steps);
  },
);

it('a resize treats the same drives as a different layout if they are grouped into other pools', async () => {
  expect(await stepsOf('/a{1...2}', '/a1 /a2')).toBeUndefined();
  await expect(stepsOf('/a{1...2} /b{1...2}', '/a1 /a2 /b1 /b2')).rejects.toThrow('in both');
});

type Pool = Parameters<typeof resizeRefusal>[0][number];
type List = Parameters<typeof resizeRefusal>[1][number];

const MARK = '/old resize-to /new';
const listWith = (...ids: (string | undefined)[]): List => ({
  writtenNs: 1n,
  pools: ids.map((id, index) => ({ id, index, commandLine: '', lastUpdateNs: 0n })),
});
const [OWN_LIST, MINIOS_LIST] = [listWith('id', undefined), listWith(undefined)];
const pool = (commandLine: string, more: Partial<Pool> = {}): Pool =>
  ({ commandLine, format: {}, resizeMark: undefined, list: undefined, ...more }) as Pool;
const old = (more?: Partial<Pool>): Pool => pool('/old', more);
const added = (more?: Partial<Pool>): Pool => pool('/new', { isAdded: true, ...more });
const [MARKED, EMPTY] = [{ resizeMark: MARK }, { format: undefined }];

it.each<[string, Pool[], List[], string?]>([
  ['empty drives without a resize', [old(EMPTY)], []],
  ['both layouts at the first restart', [old(), added({ ...EMPTY, ...MARKED })], []],
  ['both layouts during the move', [old(MARKED), added({ ...MARKED, list: OWN_LIST })], [OWN_LIST]],
  ['both layouts with marks and no list', [old(MARKED), added(MARKED)], []],
  ['empty drives as the current ones', [old(EMPTY), added()], [], 'must be the current ones'],
  [
    'new drives that MinIO has served',
    [old(), added({ ...MARKED, list: MINIOS_LIST })],
    [MINIOS_LIST],
    'MinIO has served',
  ],
  ['new drives with a list of mts', [old(), added({ ...MARKED, list: OWN_LIST })], [OWN_LIST]],
  ['a former layout that MinIO has served', [old(), added({ list: MINIOS_LIST })], [MINIOS_LIST]],
  ['a list of MinIO after the move has begun', [old(MARKED), added({ ...MARKED, list: MINIOS_LIST })], [MINIOS_LIST]],
  ['one marked layout without a list', [pool('/new', MARKED)], [], 'unfinished resize'],
  ['one marked layout with a list of MinIO', [pool('/new', MARKED)], [MINIOS_LIST], 'unfinished resize'],
  ['one marked layout whose own list decides', [pool('/new', MARKED)], [MINIOS_LIST, OWN_LIST]],
  ['a marked layout and empty marked drives', [old(MARKED), added({ ...EMPTY, ...MARKED })], [], 'unfinished resize'],
  ['both layouts as ordinary pools', [old(MARKED), pool('/new', MARKED)], [OWN_LIST], 'unfinished resize'],
])(
  'during a resize, the server starts only with drive arguments that cannot hide data: %s',
  (_, pools, lists, refusal) => {
    expect(resizeRefusal(pools, lists)?.message).toEqual(refusal && expect.stringContaining(refusal));
  },
);

it('the resize marker stores the drive arguments of both layouts, and is found even if only one drive has it', async () => {
  await using fresh = new FreshDeployment(2);
  const { drives } = fresh;
  await Promise.all(markDrives(drives.slice(1), [old(), added(), pool('/more', { isAdded: true })]));
  const resizeMark = await readMark(drives);
  expect(resizeMark).toBe(`${MARK} /more`);
  expect([resizeHint([old()]), resizeHint([old(), added({ resizeMark })])]).toEqual([
    undefined,
    expect.stringContaining(`start with "${MARK} /more"`),
  ]);
  await unmarkDrives(drives);
  expect(await readMark(drives)).toBeUndefined();
});
