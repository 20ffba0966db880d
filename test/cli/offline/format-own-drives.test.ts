/**
 * `format rebuild` without drive arguments. The peer has the first two of four drives, and this machine had the others.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import promises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { applyRebuild, type RebuildPlan } from '../../../src/cli/offline/index.js';
import { systemHosts } from '../../../src/shared/net/index.js';
import { confirmed } from '../../support/confirmed.js';
import { withServer } from '../../support/doubles/fake-server.js';
import {
  formatFile,
  minioAnswers,
  prepare,
  treeOf,
  type RebuildRequest,
} from '../../support/drives/rebuild-harness.js';
import { emptyDrive, unpackFixture } from '../../support/fixtures/fixture.js';

/** The device of each path that is not on the root file system, so that no test depends on this machine's mounts. */
const devices = new Map<string, number>();

const ADDRESSES: Readonly<Record<string, string>> = { peer: '192.0.2.1', other: '192.0.2.2', me: '127.0.0.1' };

interface Scene extends Partial<RebuildRequest> {
  /** The node of each drive. With an empty string, the drive is a plain path instead of a URL. */
  readonly nodes?: readonly string[];
  readonly states?: readonly string[];
  /** The devices of the peer's drives. */
  readonly minors?: readonly number[];
}

let root: string;
let drives: readonly string[];
let formats: readonly string[];
let [third, fourth] = ['', ''];
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-own-drives-'));
  ({ drives } = unpackFixture('2025-xl4', root));
  formats = drives.map((drive) => readFileSync(formatFile(drive), 'utf8'));
  [third, fourth] = [drives[2]!, drives[3]!];
  for (const drive of [third, fourth]) emptyDrive(drive);
  devices.clear();
  devices.set(third, 3).set(fourth, 4);
  const { stat } = promises;
  vi.spyOn(promises, 'stat').mockImplementation(async (path, options) =>
    Object.assign(await stat(path, options), options === undefined && { dev: devices.get(String(path)) ?? 1 }),
  );
  syncBuiltinESMExports();
  vi.spyOn(systemHosts, 'isOwnAddress').mockImplementation((address) => address === ADDRESSES['me']);
  vi.spyOn(systemHosts, 'addressesOf').mockImplementation((host) => {
    const address = /^[\d.]+$/.test(host) ? host : ADDRESSES[host];
    return address === undefined ? Promise.reject(new Error('ENOTFOUND')) : Promise.resolve([address]);
  });
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(root, { recursive: true });
});

const NODES = ['peer:9000', 'peer:9000', 'me:9000', 'me:9000'];
const urlsOf = (nodes: readonly string[]): string[] =>
  drives.map((drive, index) => (nodes[index] === '' ? drive : `http://${nodes[index]}${drive}`));

async function planOf({
  nodes = NODES,
  states = ['ok', 'ok', 'offline', 'offline'],
  minors = [1, 2],
  ...request
}: Scene): Promise<RebuildPlan> {
  const reported = urlsOf(nodes).map((endpoint, index) => ({
    endpoint,
    state: states[index]!,
    format: formats[index]!,
    minor: minors[index],
  }));
  let plan: RebuildPlan | undefined;
  await withServer([minioAnswers(reported)], async ({ alias }) => {
    plan = await prepare({ drives: [], from: [alias.url], environment: { MINIO_CI_CD: '1' }, ...request });
  });
  return plan!;
}

function write(path: string, text: string): Scene {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return {};
}

function unmount(...paths: string[]): Scene {
  for (const path of paths) devices.delete(path);
  return {};
}

it.each<[string, () => Scene]>([
  ['two empty file systems', () => ({})],
  ['lost+found', () => write(join(third, 'lost+found/#12'), '')],
  ['the leftovers of a server that waited', () => write(join(third, '.minio.sys/tmp/file'), '')],
  ['one drive that is still formatted', () => write(formatFile(third), formats[2]!)],
  ['directories of one file system, as on the peer', () => ({ ...unmount(third, fourth), minors: [1, 1] })],
  [
    'a running peer on this machine',
    () => ({ nodes: ['127.0.0.1:9001', '127.0.0.1:9001', '127.0.0.1:9002', '127.0.0.1:9002'] }),
  ],
  [
    'a name that does not resolve, and --host',
    () => ({ nodes: ['peer:9000', 'peer:9000', 'new:9000', 'new:9000'], host: 'new' }),
  ],
  ['the default layout of a new installation', () => ({ environment: { MINIO_CI_CD: '1', MINIO_VOLUMES: '/data' } })],
])(
  "format rebuild without drive arguments restores the format.json of this machine's drives with %s",
  async (_, arrange) => {
    await applyRebuild(confirmed(await planOf(arrange())), 0);
    expect(drives.map((drive) => readFileSync(formatFile(drive), 'utf8'))).toEqual(formats);
  },
);

it('format rebuild without drive arguments plans no change if all drives of this machine are formatted', async () => {
  for (const index of [2, 3]) write(formatFile(drives[index]!), formats[index]!);
  expect((await planOf({})).drives).toEqual([]);
});

it('format rebuild without drive arguments does not duplicate the identity of a drive that is mounted at the path of another', async () => {
  write(formatFile(third), formats[3]!);
  const { drives: planned } = await planOf({});
  expect(planned.map(({ path, bytes }) => [path, Buffer.from(bytes).toString()])).toEqual([[fourth, formats[2]]]);
});

it.each<[string, () => Scene, RegExp]>([
  ['a missing directory', () => (rmSync(fourth, { recursive: true }), {}), /the directory does not exist/],
  ['other data', () => write(join(fourth, 'photos/a.jpg'), ''), /is not empty \(it contains photos\)/],
  ['a hidden file', () => write(join(fourth, '.bashrc'), ''), /is not empty/],
  ['the settings of a server', () => write(join(fourth, '.minio.sys/config/a'), ''), /contains \.minio\.sys\/config/],
  ['a damaged format.json', () => write(formatFile(fourth), '{'), /has a format\.json that cannot be read/],
  [
    'a drive of another deployment',
    () => write(formatFile(third), formats[2]!.replace(/"id":"[\da-f]{8}/, '"id":"00000000')),
    /belongs to another deployment/,
  ],
  ['one unmounted drive', () => ({ ...unmount(fourth), minors: [1, 1] }), /is not a mount point, although other/],
  ['only unmounted drives', () => unmount(third, fourth), /has no file system of its own, although/],
  [
    'the root file system, if the devices of the peer are unknown',
    () => ({ ...unmount(third, fourth), minors: [], environment: {} }),
    /is on the root file system/,
  ],
  [
    'two lost nodes on this machine',
    () => ({ nodes: [...NODES.slice(0, 3), 'me:9001'] }),
    /several nodes .*me:9000, me:9001/,
  ],
  ['a name that does not resolve', () => ({ nodes: [...NODES.slice(0, 3), 'gone:9000'] }), /gone does not resolve/],
  [
    'another machine',
    () => ({ nodes: ['peer:9000', 'peer:9000', 'other:9000', 'other:9000'] }),
    /this machine is not among the hosts .*peer, other/,
  ],
  ['an unknown --host', () => ({ host: 'typo' }), /typo is not among the hosts/],
  ['a layout without hosts', () => ({ nodes: ['', '', '', ''] }), /do not name the host of each drive/],
  [
    'a loopback name that no server of this machine reports',
    () => ({
      from: drives.slice(0, 2),
      layout: urlsOf(['peer:9000', 'peer:9000', '127.0.0.1:9000', '127.0.0.1:9000']),
    }),
    /127\.0\.0\.1 in the layout may be the machine of the peer/,
  ],
])(
  'format rebuild without drive arguments asks the user to name the drives, and writes nothing, with %s',
  async (_, arrange, message) => {
    const scene = arrange();
    const before = treeOf(root);
    await expect(planOf(scene)).rejects.toMatchObject({
      message: expect.stringMatching(message) as string,
      hint: expect.stringContaining('name the drives: mts format rebuild DRIVE...') as string,
    });
    expect(treeOf(root)).toBe(before);
  },
);

it.each<[string, Scene]>([
  ['this machine is the peer', { nodes: ['me:9000', 'me:9000', 'other:9000', 'other:9000'] }],
  ['its server reports the empty drives', { states: ['ok', 'ok', 'unformatted', 'unformatted'] }],
  ['--host names the peer', { host: 'peer' }],
])(
  'format rebuild without drive arguments is refused while the server of this machine is running, which it detects because %s',
  async (_, scene) => {
    await expect(planOf(scene)).rejects.toThrow(
      /the server of this machine \(\w+:9000\) is running; nothing was written/,
    );
  },
);

it.each<[string, () => Scene]>([
  ['empty', () => ({})],
  ['formatted', () => write(formatFile(third), formats[2]!)],
  ['named', () => ({ drives: [third, fourth] })],
])('format rebuild without drive arguments refuses a disk that is mounted at two paths: %s', async (_, arrange) => {
  const stat = vi.mocked(promises.stat).getMockImplementation()!;
  vi.mocked(promises.stat).mockImplementation((path, options) => stat(path === fourth ? third : path, options));
  await expect(planOf(arrange())).rejects.toThrow(`${third} and ${fourth} are the same directory`);
});
