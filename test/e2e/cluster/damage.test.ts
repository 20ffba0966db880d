/**
 * Objects whose files or drives are damaged, lost or swapped. The cluster has four nodes with three drives each and
 * uses TLS. Its set of twelve drives tolerates four failures.
 * @module-tag long
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  appendFileSync,
  writeFileSync,
} from 'node:fs';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { ACCESS_KEY, MTS, SECRET_KEY, WITHOUT_ROOT_FILE_ACCESS } from '../../support/servers/server-process.js';
import { TestCluster, outcomeOf, type TestNode } from '../../support/cluster/harness.js';
import { LARGE, get, head, keys, makeBucket, put, remove } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

const PARITY = 4;
const SMALL = Buffer.from('kept inside the metadata');

let cluster: TestCluster;
let folders: (key: string) => string[];
const node = (machine: number): TestNode => cluster.node(machine);

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 4, drivesPerNode: 3, isTls: true });
  folders = (key) => cluster.nodes.flatMap((one) => one.drives.map((drive) => join(drive, 'test1', key)));
  await makeBucket(node(1), 'test1');
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** The content of every file below a folder, by path. */
function contentOf(folder: string): Map<string, string> {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return new Map();
  try {
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const paths = files.map((entry) => join(entry.parentPath, entry.name));
    return new Map(paths.map((path) => [path.slice(folder.length), readFileSync(path, 'latin1')]));
  } catch (error) {
    // A node removes the data of an overwritten version after it has responded, so a listed file can vanish.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return contentOf(folder);
    throw error;
  }
}

const partOf = (folder: string): string => {
  const dataDir = readdirSync(folder).find((name) => name !== 'xl.meta');
  return join(folder, dataDir!, 'part.1');
};
const metaOf = (folder: string): string => join(folder, 'xl.meta');

/** A write is acknowledged on a quorum, so a slow drive can get the object later. */
async function putOnAll(through: TestNode, key: string, body: Buffer): Promise<void> {
  await put(through, key, body);
  await until(() => folders(key).map(metaOf).every(existsSync), `all drives have ${key}`);
}

function flip(path: string, at = 0.5): void {
  const bytes = readFileSync(path);
  bytes[Math.floor(bytes.length * at)]! ^= 0x10;
  writeFileSync(path, bytes);
}

/** Moves a path away, and returns a function that restores it. */
function away(path: string): { readonly back: () => void } {
  const location = `${cluster.root}/away-${Math.random()}`;
  renameSync(path, location);
  return {
    back: () => {
      rmSync(path, { recursive: true, force: true });
      renameSync(location, path);
    },
  };
}

/** Runs a deep heal, and returns its output. */
async function deepHeal(): Promise<string> {
  const { url } = node(1);
  const env = { ...process.env, MC_HOST_local: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  return new Promise((resolve) => {
    // The command exits with an error if some objects could not be healed.
    execFile(
      process.execPath,
      [MTS, 'heal', '--insecure', '--recursive', '--scan', 'deep', '--json', 'local'],
      { env },
      (_, stdout, stderr) => resolve(stdout + stderr),
    );
  });
}

const DAMAGES: Readonly<
  Record<
    string,
    { readonly body: Buffer; readonly healedBy?: 'deep heal' | 'nobody'; readonly damage: (folder: string) => void }
  >
> = {
  'a flipped bit in a part': { body: LARGE, damage: (folder) => flip(partOf(folder)) },
  'a part cut short': { body: LARGE, damage: (folder) => truncateSync(partOf(folder), 1000) },
  'an empty part': { body: LARGE, damage: (folder) => truncateSync(partOf(folder), 0) },
  'a part that is too long': {
    body: LARGE,
    healedBy: 'deep heal',
    damage: (folder) => appendFileSync(partOf(folder), 'more'),
  },
  'no part': { body: LARGE, damage: (folder) => rmSync(partOf(folder)) },
  'no data folder': { body: LARGE, damage: (folder) => rmSync(join(partOf(folder), '..'), { recursive: true }) },
  'a folder in place of a part': {
    body: LARGE,
    damage: (folder) => {
      const part = partOf(folder);
      rmSync(part);
      mkdirSync(part);
    },
  },
  'a flipped bit in the head of xl.meta': { body: LARGE, damage: (folder) => flip(metaOf(folder), 0.02) },
  'a flipped bit in a version': { body: LARGE, damage: (folder) => flip(metaOf(folder)) },
  'a flipped bit in inline data': { body: SMALL, damage: (folder) => flip(metaOf(folder), 0.99) },
  'xl.meta cut short': { body: SMALL, damage: (folder) => truncateSync(metaOf(folder), 100) },
  'an empty xl.meta': { body: SMALL, damage: (folder) => truncateSync(metaOf(folder), 0) },
  'no xl.meta': { body: LARGE, damage: (folder) => rmSync(metaOf(folder)) },
  'a folder in place of xl.meta': {
    body: SMALL,
    damage: (folder) => {
      rmSync(metaOf(folder));
      mkdirSync(metaOf(folder));
    },
  },
  'no folder': { body: LARGE, damage: (folder) => rmSync(folder, { recursive: true }) },
  // mts did not write this file, so it reports the file and leaves it alone.
  'a file in place of the folder': {
    body: SMALL,
    healedBy: 'nobody',
    damage: (folder) => {
      rmSync(folder, { recursive: true });
      writeFileSync(folder, 'not a folder');
    },
  },
  'a link in place of the folder': {
    body: SMALL,
    damage: (folder) => {
      rmSync(folder, { recursive: true });
      symlinkSync(mkdtempSync(join(cluster.root, 'elsewhere-')), folder);
    },
  },
};

describe('an object that is damaged on as many drives as the parity', () => {
  it('is read correctly and listed through every node, and healed after the read', async () => {
    const names = Object.keys(DAMAGES).map((name, index) => ({ name, key: `damaged-${index}`, ...DAMAGES[name]! }));
    await Promise.all(names.map(({ key, body }, index) => putOnAll(node((index % 4) + 1), key, body)));
    const before = new Map(names.map(({ key }) => [key, folders(key).map(contentOf)]));
    for (const [index, { key, damage }] of names.entries()) {
      for (let i = 0; i < PARITY; i++) damage(folders(key)[(index + 3 * i) % 12]!);
    }
    for (const { name, key, body } of names) {
      for (const one of cluster.nodes)
        expect((await get(one, key)).equals(body), `${name}, through node ${one.machine}`).toBe(true);
    }
    expect(await keys(node(2))).toEqual(names.map(({ key }) => key).sort());
    const mended = (key: string): boolean[] =>
      folders(key).map((folder, slot) => sameContent(contentOf(folder), before.get(key)![slot]!));
    const isMended = (key: string): boolean => !mended(key).includes(false);
    for (const { name, key, healedBy } of names) {
      if (healedBy === undefined)
        await until(() => isMended(key), `${name} is mended`, {
          details: () => `${String(mended(key))}\n${cluster.output}`,
        });
    }
    const said = await deepHeal();
    for (const { name, key, healedBy } of names) {
      expect(isMended(key), `${name}: ${String(mended(key))}\n${said}`).toBe(healedBy !== 'nobody');
      if (healedBy === 'nobody') expect(said).toContain(`cannot stage a change of test1/${key}`);
    }
  });
});

describe('an object that is damaged on more drives than the parity', () => {
  it.each(['in its data', 'in its metadata'])(
    '%s is refused as temporarily unreadable, and none of its data is removed',
    async (where) => {
      const key = `beyond-${where.length}`;
      await putOnAll(node(1), key, LARGE);
      const before = folders(key).map(contentOf);
      const damaged = folders(key).slice(0, PARITY + 1);
      for (const folder of damaged) flip(where === 'in its data' ? partOf(folder) : metaOf(folder));
      for (const one of cluster.nodes) {
        const read = await outcomeOf(get(one, key));
        // The first bytes may have been sent when the damage is found. The response is then cut off.
        expect(read.value).toBeUndefined();
        expect(read.status ?? 503, read.code).toBe(503);
        if (where === 'in its data') expect((await head(one, key)).ContentLength).toBe(LARGE.length);
        const listed = await outcomeOf(keys(one));
        if (listed.status === 200) expect(listed.value).toContain(key);
        else expect(listed.status).toBe(503);
      }
      folders(key)
        .slice(PARITY + 1)
        .forEach((folder, index) => expect(sameContent(contentOf(folder), before[PARITY + 1 + index]!)).toBe(true));
      for (const folder of damaged) expect(contentOf(folder).size).toBe(2);
      // The test repairs one drive itself. The damage is then within the parity, so reads heal the other drives.
      const path = where === 'in its data' ? partOf(damaged[0]!) : metaOf(damaged[0]!);
      writeFileSync(path, Buffer.from(before[0]!.get(path.slice(damaged[0]!.length))!, 'latin1'));
      expect((await get(node(3), key)).equals(LARGE)).toBe(true);
      await until(
        () => folders(key).every((folder, slot) => sameContent(contentOf(folder), before[slot]!)),
        'it is mended everywhere',
        { details: () => cluster.output },
      );
    },
  );

  it('is not deleted by reads if its directories were removed from most drives, and is readable once they are restored', async () => {
    await putOnAll(node(1), 'removed', LARGE);
    const taken = folders('removed').slice(0, 9).map(away);
    for (const one of cluster.nodes)
      for (const request of [get, head])
        expect((await outcomeOf<unknown>(request(one, 'removed'))).status).not.toBe(200);
    await outcomeOf(keys(node(1)));
    for (const folder of folders('removed').slice(9)) expect(contentOf(folder).size).toBe(2);
    for (const { back } of taken.slice(0, 5)) back();
    expect((await get(node(2), 'removed')).equals(LARGE)).toBe(true);
    await until(() => folders('removed').every((folder) => contentOf(folder).size === 2), 'it is mended everywhere', {
      details: () => cluster.output,
    });
  });

  it('returns 503, never 404, while a node that its quorum needs is offline, and a deletion made in that time is not undone', async () => {
    await putOnAll(node(1), 'with-others', LARGE);
    await putOnAll(node(1), 'deleted', LARGE);
    const taken = folders('with-others').slice(0, 2).map(away);
    await node(4).kill();
    await remove(node(2), 'deleted');
    for (const machine of [1, 2, 3]) {
      const read = await outcomeOf(get(node(machine), 'with-others'));
      expect(read.status, read.code).toBe(503);
    }
    for (const folder of folders('with-others').slice(2)) expect(contentOf(folder).size).toBe(2);
    await node(4).start();
    await until(async () => (await outcomeOf(get(node(4), 'with-others'))).value?.equals(LARGE), 'it is read again', {
      details: () => cluster.output,
    });
    for (const one of cluster.nodes) {
      expect((await outcomeOf(get(one, 'deleted'))).status).toBe(404);
      expect(await keys(one)).not.toContain('deleted');
    }
    await until(
      () => folders('deleted').every((folder) => !existsSync(folder)),
      'the machine that was away has removed it',
      { details: () => cluster.output },
    );
    await until(
      () => folders('with-others').every((folder) => contentOf(folder).size === 2),
      'the lost folders are back',
      { details: () => cluster.output },
    );
    expect(taken).toHaveLength(2);
  });
});

interface FormatFile {
  id: string;
  readonly xl: { this: string; sets: string[][] };
}

/** Changes a format.json to that of the drive in the same slot of another deployment. */
function makeForeign(value: FormatFile): void {
  value.id = randomUUID();
  const ids = new Map(value.xl.sets.flat().map((id) => [id, randomUUID()]));
  value.xl.this = ids.get(value.xl.this)!;
  value.xl.sets = value.xl.sets.map((set) => set.map((id) => ids.get(id)!));
}

describe('a drive in an unexpected state', () => {
  const format = (machine: number, drive: number): string =>
    join(node(machine).drive(drive), '.minio.sys', 'format.json');
  const edited = (machine: number, drive: number, change: (format: FormatFile) => void): string => {
    const value = JSON.parse(readFileSync(format(machine, drive), 'utf8')) as FormatFile;
    change(value);
    return JSON.stringify(value);
  };

  it('with a damaged, empty or foreign format.json is never written to, and returns to service once repaired', async () => {
    const drives = [1, 2, 3];
    const right = drives.map((drive) => readFileSync(format(2, drive)));
    const wrong = [right[0]!.toString('latin1').replace('"this"', '"thiq"'), '', edited(2, 3, makeForeign)];
    const lines = [node(2).output.length, node(3).output.length];
    drives.forEach((drive) => writeFileSync(format(2, drive), wrong[drive - 1]!));
    for (const drive of drives) {
      await until(
        () =>
          [2, 3].every((machine, index) =>
            new RegExp(`m2/e${drive} went offline: .*(corrupted format.json|expected drive)`).test(
              node(machine).output.slice(lines[index]),
            ),
          ),
        `both sides say why they do without drive ${drive}`,
        { details: () => cluster.output },
      );
    }
    const before = drives.map((drive) => contentOf(node(2).drive(drive)));
    for (const one of cluster.nodes) await put(one, `format-${one.machine}`, LARGE);
    expect((await get(node(2), 'format-4')).equals(LARGE)).toBe(true);
    for (const drive of drives) {
      expect(readFileSync(format(2, drive), 'latin1')).toBe(wrong[drive - 1]);
      expect(sameContent(contentOf(node(2).drive(drive)), before[drive - 1]!)).toBe(true);
    }
    drives.forEach((drive) => writeFileSync(format(2, drive), right[drive - 1]!));
    await until(
      () =>
        drives.every((drive) => [1, 2, 3, 4].every((machine) => node(2).has(drive, `test1/format-${machine}/xl.meta`))),
      'the drives have what they missed',
      { details: () => cluster.output },
    );
  });

  it('whose format.json is removed at run time regains its identity and missed writes, and keeps its objects', async () => {
    const right = readFileSync(format(3, 1), 'utf8');
    await put(node(1), 'before-removal', LARGE);
    rmSync(format(3, 1));
    for (const one of cluster.nodes) await put(one, `without-format-${one.machine}`, LARGE);
    for (const one of cluster.nodes) expect((await get(one, 'before-removal')).equals(LARGE)).toBe(true);
    await until(() => existsSync(format(3, 1)), 'the drive has its identity again', { details: () => cluster.output });
    expect(JSON.parse(readFileSync(format(3, 1), 'utf8'))).toEqual(JSON.parse(right));
    const missing = (): string[] =>
      ['before-removal', ...cluster.nodes.map(({ machine }) => `without-format-${machine}`)].filter(
        (key) => !node(3).has(1, `test1/${key}/xl.meta`),
      );
    await until(() => missing().length === 0, 'the drive has what it missed', {
      details: () => `${missing().join()}\n${cluster.output}`,
    });
  });

  it('whose directory is inaccessible is skipped, and healed once it is accessible', async () => {
    const drive = node(4).drive(1);
    await node(4).stop();
    node(4).launch({ before: WITHOUT_ROOT_FILE_ACCESS });
    await node(4).ready();
    const lines = node(4).output.length;
    chmodSync(drive, 0o000);
    try {
      for (const one of cluster.nodes) await put(one, `closed-${one.machine}`, LARGE);
      for (const one of cluster.nodes) expect((await get(one, 'closed-4')).equals(LARGE)).toBe(true);
      await until(
        () =>
          /m4\/e1 went offline: .*the file mode denies access; run: chmod -R u\+rwX /.test(node(4).output.slice(lines)),
        'it is said',
        { details: () => cluster.output },
      );
    } finally {
      chmodSync(drive, 0o755);
    }
    await until(
      () => cluster.nodes.every(({ machine }) => node(4).has(1, `test1/closed-${machine}/xl.meta`)),
      'the drive has what it missed',
      { details: () => cluster.output },
    );
  });

  it('from another deployment or of another size does not prevent its node from starting, and is not written to', async () => {
    const right = [1, 2].map((drive) => readFileSync(format(1, drive)));
    await node(1).stop();
    writeFileSync(format(1, 1), edited(1, 1, makeForeign));
    writeFileSync(
      format(1, 2),
      edited(1, 2, (value) => {
        makeForeign(value);
        value.xl.sets = value.xl.sets.map((set) => set.slice(0, 4));
      }),
    );
    const before = [1, 2].map((drive) => contentOf(node(1).drive(drive)));
    await node(1).start();
    for (const drive of [1, 2])
      await node(1).waitForOutput(new RegExp(`m1/e${drive} belongs to deployment .* nothing is written to it`));
    await put(node(1), 'started', LARGE);
    expect((await get(node(1), 'started')).equals(LARGE)).toBe(true);
    expect([1, 2].map((drive) => sameContent(contentOf(node(1).drive(drive)), before[drive - 1]!))).toEqual([
      true,
      true,
    ]);
    right.forEach((bytes, index) => writeFileSync(format(1, index + 1), bytes));
    await until(
      () => [1, 2].every((drive) => node(1).has(drive, 'test1/started/xl.meta')),
      'the drives have what they missed',
      { details: () => cluster.output },
    );
  });

  it('that was swapped with a drive of another running node is used at the position in the erasure set that its format.json names', async () => {
    const [one, other, spare] = [node(1).drive(1), node(4).drive(2), join(cluster.root, 'spare')];
    const swap = (): void => {
      renameSync(one, spare);
      renameSync(other, one);
      renameSync(spare, other);
    };
    const ids = [1, 4].map((machine) => readFileSync(format(machine, machine === 1 ? 1 : 2), 'utf8'));
    for (const round of ['swapped', 'back']) {
      swap();
      await until(
        async () => {
          await put(node(2), round, LARGE);
          expect((await get(node(3), round)).equals(LARGE)).toBe(true);
          return folders(round).every((folder) => contentOf(folder).size === 2);
        },
        'every drive takes part',
        { details: () => cluster.output },
      );
      // Shards that were written before the swap was noticed are on the wrong drive, and must not be read as that
      // drive's.
      for (const reader of cluster.nodes) expect((await get(reader, 'swapped')).equals(LARGE)).toBe(true);
      if (round === 'swapped')
        expect([readFileSync(format(4, 2), 'utf8'), readFileSync(format(1, 1), 'utf8')]).toEqual(ids);
    }
  });
});

function sameContent(a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string>): boolean {
  return a.size === b.size && [...a].every(([name, content]) => b.get(name) === content);
}
