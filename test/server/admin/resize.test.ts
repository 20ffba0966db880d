/** What the admin calls of a resize add to the store's plan: the examination of new drives, and advice. */
import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';

import { DROPPED_PREFIX } from '../../../src/engine/store/index.js';
import type { ResizeRequest } from '../../../src/engine/store/pools/types.js';
import type { AdminContext, AdminRequest } from '../../../src/server/admin/context.js';
import { examineDrives, type NewDrive, type NewDrivesQuery } from '../../../src/server/admin/resize/new-drives.js';
import { resize } from '../../../src/server/admin/resize/resize.js';
import { poolOf } from '../../support/drives/deployment.js';
import { temporaryFolder } from '../../support/folders.js';

describe('the check of a new drive for a resize', () => {
  const uuid = (digit: number): string => `6a2b1c3d-0000-4000-8000-00000000000${digit}`;
  const format = (id: string, ...drives: string[]): Record<string, string> => ({
    'new/.minio.sys/format.json': JSON.stringify({
      version: '1',
      format: 'xl',
      id,
      xl: { version: '3', this: drives[0], sets: [drives], distributionAlgo: 'SIPMOD+PARITY' },
    }),
  });
  const [OWN, CURRENT] = [uuid(0), uuid(1)];

  it.each<[string, Record<string, string>, string, string | boolean]>([
    ['does not exist', { other: '' }, 'new/drive', true],
    ['has only hidden files and lost+found', { 'new/.hidden': '', 'new/lost+found/file': '' }, 'new', true],
    ['is a hidden directory in a current drive', format(OWN, CURRENT), 'new/.mts', true],
    ['is from an earlier attempt', { ...format(OWN, uuid(2), uuid(3)), 'new/bucket/key': '' }, 'new', false],
    ['has files', { 'new/file': '' }, 'new', 'it is not empty'],
    ['has files, behind a link', { 'new/file': '' }, 'link', 'it is not empty'],
    ['is below a file', { new: '' }, 'new/drive', 'ENOTDIR'],
    ['is in a current drive', format(OWN, CURRENT), 'new/visible/.mts', 'would appear as a bucket'],
    ['is of another deployment', format(uuid(9), uuid(2), uuid(3)), 'new', 'another deployment'],
    ['is in use', format(OWN, CURRENT, uuid(2)), 'link', 'one of the current drives'],
    ['is of another layout', format(OWN, uuid(2)), 'new', 'formatted for another layout'],
    ['has a damaged format.json', { 'new/.minio.sys/format.json': '{' }, 'new', 'format.json'],
  ])(
    'accepts a missing or empty directory or one from an earlier attempt, and refuses one with other data or another format.json: the path %s',
    async (_, files, name, outcome) => {
      using folder = temporaryFolder('new-drives');
      const at = (...names: string[]): string => join(String(folder), ...names);
      for (const [file, text] of Object.entries(files)) {
        mkdirSync(dirname(at(file)), { recursive: true });
        writeFileSync(at(file), text);
      }
      symlinkSync(at('new'), at('link'));
      const drives = ['self', 'other'].map((node) => ({ endpoint: node, node, path: at(name), poolSize: 2 }));
      const [query, mark] = [{ drives, deploymentId: OWN, setIds: [CURRENT] }, at(name, '.minio.sys/mts/resizing')];
      const isRootDevice = statSync(at()).dev === statSync('/').dev;
      const expected =
        typeof outcome === 'string'
          ? { problem: expect.stringContaining(outcome) as string }
          : { disk: { deviceId: statSync(at()).dev, isRootDevice } };
      expect([await examineDrives('self', query), existsSync(mark)]).toMatchObject([
        [{ endpoint: 'self', ...expected }],
        false,
      ]);
      expect(await examineDrives('self', { ...query, mark: 'arguments' })).toMatchObject([expected]);
      expect(existsSync(mark) && readFileSync(mark, 'utf8')).toBe(outcome === true && 'arguments');
    },
  );
});

describe('the plan and start calls of a resize', () => {
  const [SELF, PEER] = ['127.0.0.1:9000', '127.0.0.1:9001'];
  const DISK = { deviceId: 1, usedBytes: 0, freeBytes: 1000, isRootDevice: false };

  interface Server {
    readonly args?: string;
    readonly layout?: object;
    readonly environment?: object;
    readonly plan?: object;
    readonly examined?: (query: NewDrivesQuery) => Partial<NewDrive>;
    readonly silentNodes?: readonly string[];
    readonly reports?: readonly object[];
    readonly quarantinedIn?: readonly number[];
    readonly quarantineId?: string;
    readonly losses?: number;
    readonly isDistributed?: boolean;
    readonly query?: string;
  }

  async function step(action: 'plan' | 'start', wanted: string, server: Server = {}) {
    const {
      args = '/old',
      examined = () => ({ disk: DISK }),
      silentNodes = [],
      reports = [],
      quarantinedIn = [],
    } = server;
    const hasBoth = args.includes('resize-to');
    const plan = {
      stage: hasBoth ? 'ready' : 'planned',
      after: { pools: [{}] },
      problems: [],
      warnings: [],
      ...server.plan,
    };
    const respond: (request: ResizeRequest) => Promise<object> = () => Promise.resolve(plan);
    const moves = { planResize: vi.fn(respond), startResize: vi.fn(respond) };
    const queries: NewDrivesQuery[] = [];
    const examine = (query: NewDrivesQuery): Promise<object> => {
      queries.push(query);
      const value = query.drives.map(({ endpoint }) => ({ endpoint, ...examined(query) }));
      return Promise.resolve({
        results: [{ value }],
        failures: silentNodes.map((node) => ({ node, reason: 'timeout' })),
      });
    };
    const pools = [
      poolOf([[undefined]], 'id'),
      ...(hasBoth ? [{ ...poolOf([[undefined]], 'id', 1), isAdded: true }] : []),
    ];
    const context = {
      pools: { moves: () => Promise.resolve(moves) },
      layout: {
        args: args.split(' '),
        listen: { host: undefined, port: 9000 },
        scheme: 'http',
        examine,
        oldDrives: () => Promise.resolve([]),
        ...server.layout,
      },
      health: { self: SELF },
      deployment: { id: 'id', pools },
      environment: server.environment ?? {},
      settings: { read: () => Promise.resolve(new Map()) },
      nodes: {
        isDistributed: server.isDistributed,
        reports: () => Promise.resolve(reports.map((one) => ({ drives: [], ...one }))),
      },
      healing: {
        quarantine: {
          list: () =>
            Promise.resolve(quarantinedIn.map((poolIndex) => ({ poolIndex, id: server.quarantineId ?? 'id' }))),
        },
        losses: { summary: () => Promise.resolve({ count: server.losses ?? 0 }) },
      },
    };
    const request = {
      body: () => Promise.resolve(Buffer.from(JSON.stringify({ drives: wanted.split(' ') }))),
      query: new URLSearchParams(server.query),
      who: { accessKey: 'root' },
    };
    const status = await resize(context as unknown as AdminContext, request as unknown as AdminRequest, action);
    const [asked] = (action === 'start' ? moves.startResize : moves.planResize).mock.calls[0] ?? [];
    return { status, asked, queries, marks: queries.flatMap(({ mark }) => mark ?? []) };
  }
  const containing = (texts: readonly string[]): unknown[] =>
    texts.map((text) => expect.stringContaining(text) as unknown);

  it('report nothing to do for the current drives, and refuse invalid drive arguments with a hint', async () => {
    expect((await step('start', '/old')).status).toEqual({ stage: 'done' });
    await expect(step('plan', 'new')).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining('relative path; specify') as string,
    });
  });

  it('use the erasure sets, the parity and the measured disks of the requested layout', async () => {
    const server = { layout: { setDriveCount: '4' }, environment: { MINIO_STORAGE_CLASS_STANDARD: 'EC:1' } };
    const { asked, queries, status } = await step('plan', '/new{1...8}', server);
    const setOf = (...numbers: number[]): object => ({
      pool: 1,
      parity: 1,
      drives: numbers.map((number) => ({ endpoint: `/new${number}`, disk: DISK })),
    });
    expect(asked).toMatchObject({ target: [setOf(1, 2, 3, 4), setOf(5, 6, 7, 8)], allowsLowerTolerance: false });
    expect(queries).toMatchObject([{ deploymentId: 'id', setIds: ['0-0'] }]);
    expect(queries[0]!.drives[0]).toEqual({ endpoint: '/new1', node: SELF, path: '/new1', poolSize: 8 });
    expect(status).toMatchObject({ problems: [], warnings: [], to: { args: ['/new{1...8}'] } });
  });

  it('have each new drive examined by the node in its URL, and pass the node of each drive to the planner', async () => {
    const drives = [`http://${SELF}/new`, `http://${PEER}/new2`];
    const { asked, queries } = await step('plan', drives.join(' '), { query: 'allow-lower-tolerance=true' });
    expect(queries[0]!.drives.map(({ node }) => node)).toEqual([SELF, PEER]);
    expect([asked?.allowsLowerTolerance, ...['/old', ...drives].map(asked!.nodeOf)]).toEqual([true, '', '', PEER]);
  });

  it.each([
    ['/new', 'added'],
    ['/old', 'original'],
  ])(
    'start the move without examining the target drives if the server already runs with "/old resize-to /new": target %s',
    async (wanted, target) => {
      expect(await step('start', wanted, { args: '/old resize-to /new' })).toMatchObject({
        asked: { target },
        queries: [],
      });
    },
  );

  it('reserve the new drives when the resize is started, not when it is planned', async () => {
    expect([(await step('plan', '/new')).marks, (await step('start', '/new')).marks]).toEqual([
      [],
      ['/old resize-to /new'],
    ]);
    const examined = ({ mark }: NewDrivesQuery): Partial<NewDrive> =>
      mark ? { problem: 'read-only' } : { disk: DISK };
    expect((await step('start', '/new', { examined })).status).toMatchObject({ problems: containing(['read-only']) });
  });

  it.each<[string, Server]>([
    ['Drive /new cannot be used: it is not empty', { examined: () => ({ problem: 'it is not empty' }) }],
    ['does not fit', { plan: { problems: ['does not fit'] } }],
    [`Node ${SELF} did not examine`, { silentNodes: [SELF, PEER] }],
    [
      'probably not mounted',
      { examined: () => ({ disk: { ...DISK, isRootDevice: true } }), reports: [{ drives: [{ space: DISK }, {}] }] },
    ],
    ['lower the threshold', { layout: { rootThresholdBytes: 1000 } }],
  ])('reserve no drive if they find the problem "%s"', async (problem, server) => {
    expect(await step('start', '/new', server)).toMatchObject({
      status: { problems: containing([problem]) },
      marks: [],
    });
  });

  it('name an unresponsive node even if it has only some of the new drives', async () => {
    const { status } = await step('plan', `http://${SELF}/new http://${PEER}/new2`, { silentNodes: [PEER] });
    expect(status).toMatchObject({ problems: containing([`Node ${PEER} did not examine`]) });
  });

  it('refuse a layout that does not suit the configured parity', async () => {
    await expect(
      step('plan', '/new{1...4}', { environment: { MINIO_STORAGE_CLASS_STANDARD: 'EC:3' } }),
    ).rejects.toThrow('too high');
  });

  const queue = (endpoint: string, waiting: number): object => ({
    endpoint,
    eventTargets: { idle: { waiting: 0 } },
    recordTargets: { audit: { waiting } },
  });
  const CLUSTER = { args: `http://${SELF}/old http://${PEER}/old2`, isDistributed: true };

  it.each<[string, Server, string[]]>([
    ['/new{1...6}', { layout: { setDriveCount: '4' } }, ['MINIO_ERASURE_SET_DRIVE_COUNT']],
    ['/a{1...2} /b{1...2}', { plan: { after: { pools: [{}, {}] } } }, ['a pool of its own']],
    ['/new', { args: '/old resize-to /new', plan: { after: { pools: [{}, {}] } } }, []],
    [`http://${PEER}/new`, {}, [`cannot reach this server as ${SELF}`]],
    [`http://${SELF}/new http://${PEER}/new2`, {}, []],
    [
      `http://${PEER}/new`,
      { ...CLUSTER, reports: [queue(SELF, 1), queue(PEER, 1)] },
      [`Node ${SELF} has undelivered events`],
    ],
    [`http://${PEER}/new`, { ...CLUSTER, reports: [queue(SELF, 0)] }, []],
    ['/new', { reports: [queue(SELF, 1)] }, []],
    [
      '/new',
      { args: '/old resize-to /new', quarantinedIn: [0, 0, 1] },
      ['remains of 2 unreadable versions, which cannot move'],
    ],
    ['/new', { quarantinedIn: [0], quarantineId: DROPPED_PREFIX }, ['restore any that you need']],
    ['/new', { losses: 3 }, ['lists 3 lost versions']],
    ['/old', { args: '/old resize-to /new', quarantinedIn: [0] }, []],
  ])(
    'warn of side effects, such as an ignored set size, separate pools, or quarantined and lost versions: to %s with %j',
    async (wanted, server, warnings) => {
      expect((await step('plan', wanted, server)).status).toMatchObject({ warnings: containing(warnings) });
    },
  );
});
