/**
 * Drives on real file systems that lack what ext4 and XFS provide.
 * @module-tag system
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { entriesIn } from '../../src/engine/drive/thread/files/entries.js';
import { featureRows, findingsOf, KEYS, lineOf, mtsOn, WAIT } from '../support/clients/run-doctor.js';
import { request, type RawResponse } from '../support/clients/requester.js';
import { ServerProcess, stagedOn } from '../support/servers/server-process.js';
import { Random } from '../support/transfers/random.js';

let directory: string;
const at = (path: string): string => join(directory, path);
const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim();

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'mts-file-systems-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
});

function mount(path: string, program: string, ...args: string[]): void {
  mkdirSync(at(path), { recursive: true });
  run(program, ...args, at(path));
  onTestFinished(() => void run('umount', '-l', at(path)));
}

const mountTmpfs = (path: string): void => mount(path, 'mount', '-t', 'tmpfs', '-o', 'size=8g', 'none');

/** New files go to the disk with the most free space. Returns a function that makes one disk the fuller one. */
function mountPool(path: string): (disk: number) => void {
  const disks = ['disk0', 'disk1'];
  disks.forEach(mountTmpfs);
  mount(path, 'mergerfs', '-o', 'category.create=mfs', disks.map(at).join(':'));
  return (fuller) =>
    disks.forEach((disk, index) => run('mount', '-o', `remount,size=${index === fuller ? 7 : 8}g`, at(disk)));
}

function formattedDevice(program: string, ...args: string[]): string {
  run('truncate', '-s', '2G', at('image'));
  run(program, ...args, at('image'));
  const device = run('losetup', '-f', '--show', at('image'));
  onTestFinished(() => void run('losetup', '-d', device));
  return device;
}

const send = ({ port }: ServerProcess, method: string, target: string, body = ''): Promise<RawResponse> =>
  request(port, { method, target, body, ...KEYS, timeMs: Date.now() });

async function serve(...drives: string[]): Promise<ServerProcess> {
  const server = await ServerProcess.start(drives.map(at), { MINIO_CI_CD: '1' });
  expect((await send(server, 'PUT', '/files')).status).toBe(200);
  return server;
}

/** Keys with their sizes, and prefixes. */
async function listed(server: ServerProcess, query = ''): Promise<string[]> {
  const { body } = await send(server, 'GET', `/files?${query}list-type=2`);
  return [...body.matchAll(/<Key>(.*?)<.*?<Size>(\d+)|<CommonPrefixes><Prefix>(.*?)</g)]
    .map(([, key, size, prefix]) => prefix ?? `${key} ${size}`)
    .sort();
}

/** Runs random writes, overwrites and deletions, and compares the server with an in-memory model. */
async function followModel(server: ServerProcess, beforeRound?: (round: number) => void): Promise<void> {
  const random = new Random(process.env['MTS_TEST_SEED'] ?? 'file systems');
  const model = new Map<string, string>();
  const put = async (key: string): Promise<void> => {
    const body = random.bytes(random.between(1, 999) + (random.chance(0.2) ? 100_000 : 0)).toString('hex');
    expect((await send(server, 'PUT', `/files/${key}`, body)).status, key).toBe(200);
    model.set(key, body);
  };
  for (let round = 0; round < 4; round++) {
    beforeRound?.(round);
    // The server caches only the listings of large directories, so create enough entries.
    for (let index = 0; index < (round === 0 ? 24 : 1); index++) await put(`many/${round}-${index}`);
    for (let step = 0; step < 25; step++) {
      const nested = Array.from({ length: random.between(1, 3) }, () => random.pick(['a', 'b', 'c'])).join('/');
      const key = random.chance(0.4) ? random.pick([...model.keys()]) : nested;
      if (random.chance(0.7)) await put(key);
      else {
        expect((await send(server, 'DELETE', `/files/${key}`)).status, key).toBe(204);
        model.delete(key);
      }
    }
    // Directories that have just changed are never cached.
    await sleep(150);
    const entries = [...model].map(([key, body]) => `${key} ${body.length}`).sort();
    expect(await listed(server)).toEqual(entries);
    for (const prefix of ['', 'a/', 'b/', 'c/', 'many/']) {
      const expected = entries
        .filter((entry) => entry.startsWith(prefix))
        .map((entry) => prefix + entry.slice(prefix.length).replace(/\/.*/, '/'));
      const query = `delimiter=%2F&prefix=${encodeURIComponent(prefix)}&`;
      expect(await listed(server, query)).toEqual([...new Set(expected)]);
    }
  }
  for (const [key, body] of model) expect((await send(server, 'GET', `/files/${key}`)).body === body, key).toBe(true);
}

it(
  'the server lists every object on mergerfs while new files go to alternating disks, and doctor warns about that file system',
  { tags: ['soak'] },
  async () => {
    const fill = mountPool('pool');
    await using server = await serve('pool/drive');
    await followModel(server, (round) => fill((round + 1) % 2));
    expect((await findingsOf(server)).map(lineOf)).toContainEqual(
      expect.stringMatching(/^warning file-system .*fuse\.mergerfs/),
    );
    for (const target of ['srv', at('pool/drive')])
      expect(featureRows(await mtsOn(server, ['doctor', '--migration', '--json', target]))).toContain(
        `differs file system fuse.mergerfs: ${at('pool/drive')}`,
      );
  },
);

it('on mergerfs, the server heals a corrupted part file although the new copy is created on another underlying disk', async () => {
  const fill = mountPool('pool');
  fill(1);
  await using server = await serve('pool/one', 'pool/two');
  await send(server, 'PUT', '/files/large', 'x'.repeat(300_000));
  const object = at('pool/one/files/large');
  const dataDir = readdirSync(object).find((name) => name !== 'xl.meta')!;
  writeFileSync(join(object, dataDir, 'part.1'), 'damage', { flag: 'r+' });
  fill(0);
  await mtsOn(server, ['admin', 'heal', '-r', '--scan', 'deep', 'srv/files']);
  expect(await mtsOn(server, ['verify', 'srv/files'])).toMatchObject({ code: 0 });
});

it('the server stores objects on exFAT, and refuses the keys that it cannot store', { tags: ['soak'] }, async () => {
  mount('usb', 'mount.exfat-fuse', formattedDevice('mkfs.exfat'));
  await using server = await serve('usb/drive');
  await followModel(server);
  for (const key of ['a%3Ab', 'a%2Ab', 'new/a%3F/b', 'MANY/a'])
    expect((await send(server, 'PUT', `/files/${key}`, 'text')).code, key).toBe('XMinioInvalidObjectName');
  await expect.poll(() => stagedOn(server.drives), WAIT).toEqual([]);
});

it('the server lists a bucket on another file system than its drive, and says why it cannot be changed', async () => {
  await using server = await serve('drive');
  await send(server, 'PUT', '/files/photos/cat', 'meow');
  run('mv', at('drive/files/photos'), at('photos'));
  mountPool('drive/files');
  const bucketDeletion = await send(server, 'DELETE', '/files');
  mkdirSync(at('disk0/photos'));
  run('mv', at('photos'), at('disk1'));
  expect(await listed(server, 'delimiter=%2F&')).toEqual(['photos/']);
  for (const method of ['PUT', 'DELETE'])
    expect((await send(server, method, '/files/photos/cat')).body).toContain('another file system');
  await expect.poll(() => stagedOn(server.drives), WAIT).toEqual([]);
  expect(bucketDeletion.status).toBeGreaterThanOrEqual(500);
  expect((await send(server, 'GET', '/files/photos/cat')).body).toBe('meow');
  await expect.poll(() => server.output, WAIT).toContain('subvolume');
  expect(server.output).not.toContain('I/O errors');
  expect((await findingsOf(server)).filter(({ check }) => check === 'drives')).toEqual([]);
});

it.each([1, 16])(
  'the server reads a directory without d_type, %d entries at a time, past one that is removed',
  (count) => {
    mount('old', 'mount', formattedDevice('mkfs.ext2', '-O', '^filetype', '-N', '1000'));
    for (let index = 0; index < 100; index++) mkdirSync(at(`old/${index}`));
    const names = [...entriesIn(at('old'))].map(({ name }) => name);
    const entries = entriesIn(at('old'), count);
    const first = entries.next().value!;
    rmSync(at(`old/${names.splice(50, 1)[0]}`), { recursive: true });
    expect(new Set([first, ...entries].map(({ name }) => name))).toEqual(new Set(names));
  },
);
