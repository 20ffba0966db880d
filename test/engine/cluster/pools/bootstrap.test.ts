import { execFileSync } from 'node:child_process';
import {
  closeSync,
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { StorageError, SystemClock, systemRandom, type Log } from '../../../../src/shared/base/index.js';
import {
  allSets,
  openDeployment,
  parseDriveArguments,
  type DriveEndpoint,
  type OpenDeploymentOptions,
  type OpenedDeployment,
} from '../../../../src/engine/cluster/index.js';
import { LocalDrive, type Drive } from '../../../../src/engine/drive/index.js';
import {
  decodeVersion,
  parseXlMeta,
  serializeXlMeta,
  withShardIndex,
  type ObjectVersion,
} from '../../../../src/shared/format/index.js';
import { systemHosts } from '../../../../src/shared/net/index.js';
import { driveAt, startOnOwnThread } from '../../../support/doubles/kept-threads.js';
import { DriveThreads } from '../../../../src/engine/drive/local/drive-threads.js';

let root: string;
const opened: OpenedDeployment[] = [];
let lines: string[];
const log: Log = {
  info: (message) => void lines.push(`INFO ${message}`),
  warn: (message) => void lines.push(`WARN ${message}`),
  error: (message) => void lines.push(`ERROR ${message}`),
};

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'mts-cluster-test-'));
  lines = [];
});
afterEach(async () => {
  await Promise.all(opened.splice(0).map((one) => one.close()));
  rmSync(root, { recursive: true, force: true });
});

const path = (name: string) => join(root, name);
const formatOf = (name: string) =>
  JSON.parse(readFileSync(path(`${name}/.minio.sys/format.json`), 'utf8')) as {
    id: string;
    format: string;
    xl: { this: string; sets: string[][]; version: string; distributionAlgo: string };
  };

async function open(
  args: string[],
  more: Partial<OpenDeploymentOptions> & { readonly setDriveCount?: string } = {},
): Promise<OpenedDeployment> {
  const listen = { host: undefined, port: 9000 };
  const { pools } = await parseDriveArguments(
    args.map((argument) => path(argument)),
    { listen, hosts: systemHosts, setDriveCount: more.setDriveCount },
  );
  const result = await openDeployment({
    layouts: pools,
    openDrive: (endpoint) => driveAt(endpoint.path),
    makeFolder: (endpoint) => Promise.resolve(void mkdirSync(endpoint.path, { recursive: true })),
    removeFolder: (endpoint) => Promise.resolve(rmdirSync(endpoint.path)),
    allowRootDrive: false,
    clock: new SystemClock(),
    random: systemRandom,
    log,
    monitor: { intervalMs: 1000, schedule: () => () => {} },
    ...more,
  });
  opened.push(result);
  return result;
}

async function close(one: OpenedDeployment): Promise<void> {
  opened.splice(opened.indexOf(one), 1);
  await one.close();
}

/** Formats the drives by opening the deployment once and closing it. */
async function formatted(args: string[]): Promise<void> {
  await close(await open(args));
}

describe('drives that all lost their format.json', () => {
  const lose = (names: readonly string[]): void => {
    for (const name of names) rmSync(path(`${name}/.minio.sys/format.json`));
    mkdirSync(path(`${names[0]}/photos/cat.jpg`), { recursive: true });
    cpSync(
      join(import.meta.dirname, '../../../support/fixtures/single-files/legacy-slot-1.xl.meta'),
      path(`${names[0]}/photos/cat.jpg/xl.meta`),
    );
  };

  /** Copies the object on drive a1 to the drives a2 to a4, with the right shard index for each drive. */
  const completeObject = (): void => {
    const meta = parseXlMeta(readFileSync(path('a1/photos/cat.jpg/xl.meta')));
    for (const slot of [1, 2, 3]) {
      const versions = meta.versions.map((entry) =>
        withShardIndex(entry, (decodeVersion(entry) as ObjectVersion).erasure.distribution[slot]!),
      );
      mkdirSync(path(`a${slot + 1}/photos/cat.jpg`), { recursive: true });
      writeFileSync(path(`a${slot + 1}/photos/cat.jpg/xl.meta`), serializeXlMeta({ ...meta, versions }));
    }
  };

  it('are not formatted as a new deployment in which their objects would not be found', async () => {
    await close(await open(['a{1...8}'], { setDriveCount: '4' }));
    lose([5, 1, 2, 3, 4, 6, 7, 8].map((number) => `a${number}`));
    await expect(open(['a{1...8}'], { setDriveCount: '4' })).rejects.toThrow(/a5 contains objects \(photos\/cat.jpg\)/);
    expect(existsSync(path('a1/.minio.sys/format.json'))).toBe(false);
  });

  it('are formatted again as one erasure set only if every object on them can be read from that set', async () => {
    await formatted(['a{1...4}']);
    lose([1, 2, 3, 4].map((number) => `a${number}`));
    await expect(open(['a{1...4}'])).rejects.toThrow('that cannot be read from these drives');
    completeObject();
    await formatted(['a{1...4}']);
  });

  it('are not formatted in a different order, in which their objects would appear corrupted', async () => {
    await formatted(['a{1...4}']);
    lose([1, 2, 3, 4].map((number) => `a${number}`));
    completeObject();
    await expect(open(['a2', 'a1', 'a3', 'a4'])).rejects.toThrow(/a2 contains objects \(photos\/cat.jpg\), but/);
    expect(existsSync(path('a1/.minio.sys/format.json'))).toBe(false);
  });
});

describe('a first start', () => {
  it('on one missing directory creates a single drive', async () => {
    const { deployment } = await open(['deep/er/data']);
    const written = formatOf('deep/er/data');
    expect(written).toMatchObject({
      version: '1',
      format: 'xl-single',
      id: deployment.id,
      xl: { version: '3', distributionAlgo: 'SIPMOD+PARITY' },
    });
    expect(written.xl.sets).toEqual([[written.xl.this]]);
    expect(deployment.pools[0]!.sets[0]).toMatchObject({ size: 1, defaultParity: 0, reducedParity: 0 });
  });

  it('on several drives gives each its own identity, and all pools one deployment ID', async () => {
    const { deployment, statuses } = await open(['a{1...8}', 'b{1...4}'], { setDriveCount: '4' });
    expect(deployment.pools.map((pool) => pool.sets.map((set) => set.size))).toEqual([[4, 4], [4]]);
    const formats = ['a', 'b'].flatMap((pool) =>
      Array.from({ length: pool === 'a' ? 8 : 4 }, (_, index) => formatOf(`${pool}${index + 1}`)),
    );
    expect(new Set(formats.map((format) => format.id))).toEqual(new Set([deployment.id]));
    expect(new Set(formats.map((format) => format.xl.this)).size).toBe(12);
    expect(formats[0]!.xl.sets.flat()).toEqual(formats.slice(0, 8).map((format) => format.xl.this));
    expect(statuses().map(({ isOnline, setIndex, slot }) => [isOnline, setIndex, slot])).toContainEqual([true, 1, 3]);
    expect(
      allSets(deployment).every((set) => set.drives.every((drive) => drive !== undefined && !set.isHealing(drive))),
    ).toBe(true);
  });

  it('that fails on one drive leaves no format and names the drive', async () => {
    const openDrive = ({ path: folder }: DriveEndpoint): Drive => {
      const drive = driveAt(folder);
      if (folder.endsWith('d3'))
        drive.writeFile = () =>
          Promise.reject(new StorageError('drive-read-only', `cannot write on drive ${folder}: EROFS`));
      return drive;
    };
    await expect(open(['d{1...4}'], { openDrive })).rejects.toThrow(/d3 cannot be formatted.*EROFS/);
    for (const name of ['d1', 'd2', 'd3', 'd4']) expect(existsSync(path(`${name}/.minio.sys/format.json`))).toBe(false);
    await open(['d{1...4}']);
  });

  it('is refused, naming the drive, if a drive is a file', async () => {
    writeFileSync(path('d2'), 'x');
    await expect(open(['d1', 'd2'])).rejects.toThrow(/d2 cannot be created/);
    expect(existsSync(path('d1/.minio.sys'))).toBe(false);
  });

  it('of a new pool uses the deployment ID of the existing pool', async () => {
    await formatted(['a{1...4}']);
    const { deployment } = await open(['a{1...4}', 'b{1...4}']);
    expect(formatOf('b1').id).toBe(deployment.id);
    expect(formatOf('a1').id).toBe(deployment.id);
  });

  it('with a parity that is too high for the sets writes nothing', async () => {
    await expect(open(['d{1...4}'], { standardClass: 'EC:3' })).rejects.toThrow('at most 2');
    expect(existsSync(path('d1'))).toBe(false);
  });

  it('accepts a parity change at run time, unless it is too high for the sets', async () => {
    const { deployment, setClasses } = await open(['d{1...4}']);
    const parities = (): number[] => {
      const set = deployment.pools[0]!.sets[0]!;
      return [set.defaultParity, set.reducedParity];
    };
    expect(parities()).toEqual([2, 1]);
    setClasses({ standard: 'EC:1', reduced: 'EC:0' });
    expect(parities()).toEqual([1, 0]);
    expect(() => setClasses({ standard: 'EC:3' })).toThrow('at most 2');
    expect(parities()).toEqual([1, 0]);
  });
});

describe('a later start', () => {
  it('keeps the deployment ID and the drive IDs', async () => {
    await formatted(['d{1...4}']);
    const before = formatOf('d3');
    const { deployment } = await open(['d{1...4}']);
    expect(deployment.id).toBe(before.id);
    expect(deployment.pools[0]!.sets[0]!.drives.map((drive) => drive?.id)).toEqual(before.xl.sets[0]);
    expect(formatOf('d3')).toEqual(before);
    expect(lines.filter((line) => line.startsWith('WARN'))).toEqual([]);
  });

  it('serves drives in another order by their identity, with one warning that names them', async () => {
    await formatted(['d{1...4}']);
    const { deployment } = await open(['d2', 'd1', 'd3', 'd4']);
    expect(deployment.pools[0]!.sets[0]!.drives.map((drive) => drive?.endpoint)).toEqual(
      ['d1', 'd2', 'd3', 'd4'].map(path),
    );
    const warnings = lines.filter((line) => line.startsWith('WARN'));
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toContain(`${path('d2')} (drive 2 of set 1), ${path('d1')} (drive 1 of set 1)`);
    expect(warnings[0]).not.toContain(path('d3'));
  });

  it('continues without a drive whose directory is missing, and never creates the directory', async () => {
    await formatted(['d{1...4}']);
    rmSync(path('d2'), { recursive: true });
    const { statuses } = await open(['d{1...4}']);
    expect(statuses().map(({ isOnline }) => isOnline)).toEqual([true, false, true, true]);
    expect(existsSync(path('d2'))).toBe(false);
    expect(lines.join('\n')).toContain(`${path('d2')} is offline`);
  });

  it('restores the identity of an emptied drive, and keeps it marked for healing across a restart', async () => {
    await formatted(['d{1...4}']);
    const before = formatOf('d2');
    rmSync(path('d2'), { recursive: true });
    mkdirSync(path('d2'));
    for (let start = 0; start < 2; start++) {
      const one = await open(['d{1...4}']);
      expect(formatOf('d2')).toEqual(before);
      const set = one.deployment.pools[0]!.sets[0]!;
      expect(set.drives.map((drive) => drive !== undefined && set.isHealing(drive))).toEqual([
        false,
        true,
        false,
        false,
      ]);
      expect(one.statuses()[1]).toMatchObject({ isOnline: true, isHealing: true });
      await close(one);
    }
  });

  it('reports a drive of another deployment and leaves it unchanged', async () => {
    await formatted(['d{1...4}']);
    await formatted(['x{1...4}']);
    rmSync(path('d2'), { recursive: true });
    cpSync(path('x2'), path('d2'), { recursive: true });
    const foreign = formatOf('d2');
    const { deployment, statuses } = await open(['d{1...4}']);
    expect(statuses()[1]).toMatchObject({ condition: 'foreign', isOnline: false });
    await expect(deployment.pools[0]!.sets[0]!.drives[1]!.makeVolume('bucket')).rejects.toMatchObject({
      code: 'drive-foreign',
    });
    expect(formatOf('d2')).toEqual(foreign);
    expect(existsSync(path('d2/bucket'))).toBe(false);
    expect(lines.join('\n')).toContain(`${path('d2')} belongs to deployment ${foreign.id}`);
  });

  it('never rewrites a damaged format.json', async () => {
    await formatted(['d{1...4}']);
    writeFileSync(path('d4/.minio.sys/format.json'), '{"vers');
    const { statuses } = await open(['d{1...4}']);
    expect(statuses()[3]).toMatchObject({ condition: 'damaged', isOnline: false });
    expect(readFileSync(path('d4/.minio.sys/format.json'), 'utf8')).toBe('{"vers');
  });

  it('with pools of two deployments is refused before anything is written', async () => {
    await formatted(['a{1...4}']);
    await formatted(['b{1...4}']);
    await expect(open(['a{1...4}', 'b{1...4}', 'c{1...4}'])).rejects.toThrow(/belong to the same deployment/);
    expect(existsSync(path('c1/.minio.sys'))).toBe(false);
  });

  it.each([
    ['{"version":"1","format":"fs","fs":{"version":"2"}}', 'FS format version 2'],
    ['{"version":"2","format":"xl"}', 'corrupted'],
  ])(
    'on a drive with the unsupported format.json %s is refused, and leaves the file unchanged',
    async (text, words) => {
      mkdirSync(path('d/.minio.sys'), { recursive: true });
      writeFileSync(path('d/.minio.sys/format.json'), text);
      await expect(open(['d'])).rejects.toThrow(words);
      expect(readFileSync(path('d/.minio.sys/format.json'), 'utf8')).toBe(text);
    },
  );

  it('is refused if no drive is writable', async () => {
    await formatted(['d']);
    const openDrive = ({ path: folder }: DriveEndpoint): Drive => {
      const drive = driveAt(folder);
      drive.writeFile = () =>
        Promise.reject(new StorageError('drive-read-only', `cannot write on drive ${folder}: EROFS`));
      return drive;
    };
    await expect(open(['d'], { openDrive })).rejects.toThrow(/nothing can be written.*EROFS/);
  });

  it("continues if another node cleans the work area during a drive's write test", async () => {
    await formatted(['d']);
    const openDrive = ({ path: folder }: DriveEndpoint): Drive => {
      const drive = driveAt(folder);
      const write = drive.writeFile.bind(drive);
      drive.writeFile = async (...args) => {
        await write(...args);
        await drive.listStaged();
      };
      return drive;
    };
    await open(['d'], { openDrive });
    expect(lines.join('\n')).not.toContain('is read-only');
  });

  it('continues if a drive is replaced during its write test', async () => {
    await formatted(['d']);
    const openDrive = ({ path: folder }: DriveEndpoint): Drive => {
      const drive = driveAt(folder);
      drive.writeFile = () => Promise.reject(new StorageError('drive-foreign', `drive ${folder} is another one`));
      return drive;
    };
    await open(['d'], { openDrive });
    expect(lines.join('\n')).not.toContain('is read-only');
  });

  it('continues with a warning if one drive is read-only', async () => {
    await formatted(['d{1...4}']);
    const openDrive = ({ path: folder }: DriveEndpoint): Drive => {
      const drive = driveAt(folder);
      if (folder.endsWith('d1')) drive.writeFile = () => Promise.reject(new StorageError('drive-read-only', 'EROFS'));
      return drive;
    };
    await open(['d{1...4}'], { openDrive });
    expect(lines.join('\n')).toContain(`${path('d1')} is read-only`);
  });
});

describe('a drive that goes offline at run time', () => {
  it('is reported once with the reason, and again when it returns', async () => {
    await formatted(['d{1...4}']);
    const one = await open(['d{1...4}']);
    await one.checkDrives();
    renameSync(path('d2'), path('away'));
    await settled(one, () => one.statuses()[1]!.isOnline === false);
    await one.checkDrives();
    expect(lines.filter((line) => line.includes('went offline'))).toHaveLength(1);
    expect(lines.find((line) => line.includes('went offline'))).toContain(path('d2'));
    renameSync(path('away'), path('d2'));
    await settled(one, () => one.statuses()[1]!.isOnline);
    expect(lines.filter((line) => line.includes('is back online'))).toHaveLength(1);
    await expect(one.deployment.pools[0]!.sets[0]!.drives[1]!.makeVolume('bucket')).resolves.toBeUndefined();
  });

  it('or that was missing at startup is used as soon as its directory appears', async () => {
    await formatted(['d{1...4}']);
    renameSync(path('d3'), path('away'));
    const one = await open(['d{1...4}']);
    expect(one.statuses()[2]!.isOnline).toBe(false);
    renameSync(path('away'), path('d3'));
    await settled(one, () => one.statuses()[2]!.isOnline);
    expect(one.deployment.pools[0]!.sets[0]!.isHealing(one.deployment.pools[0]!.sets[0]!.drives[2]!)).toBe(false);
  });

  it('and returns during the same check is not rebuilt', async () => {
    await formatted(['d{1...4}']);
    let isPulled = false;
    const openDrive = ({ path: folder }: DriveEndpoint): Drive => {
      const drive = driveAt(folder);
      const read = drive.readFile.bind(drive);
      drive.readFile = (volume, file) => {
        if (folder === path('d2') && file.endsWith('.healing.bin') && !isPulled) {
          isPulled = true;
          renameSync(path('d2'), path('away'));
        }
        return read(volume, file);
      };
      return drive;
    };
    const one = await open(['d{1...4}'], { openDrive });
    expect(isPulled).toBe(true);
    renameSync(path('away'), path('d2'));
    await expect
      .poll(
        () =>
          one
            .statuses()[1]!
            .drive!.info()
            .then(
              () => one.statuses()[1]!.isOnline,
              () => false,
            ),
        { timeout: 5000 },
      )
      .toBe(true);
    await settled(one, () => !one.statuses()[1]!.isHealing);
  });

  it('and is replaced by an empty directory gets its identity and is marked for healing', async () => {
    await formatted(['d{1...4}']);
    const one = await open(['d{1...4}']);
    const before = formatOf('d2');
    rmSync(path('d2'), { recursive: true });
    await settled(one, () => one.statuses()[1]!.isOnline === false);
    mkdirSync(path('d2'));
    await settled(one, () => one.statuses()[1]!.isOnline);
    expect(formatOf('d2')).toEqual(before);
    expect(one.statuses()[1]!.isHealing).toBe(true);
  });

  it('and is swapped with another is served in its own slot', async () => {
    await formatted(['d{1...4}']);
    const one = await open(['d{1...4}']);
    const ids = one.deployment.pools[0]!.sets[0]!.drives.map((drive) => drive!.id);
    renameSync(path('d1'), path('away'));
    renameSync(path('d2'), path('d1'));
    renameSync(path('away'), path('d2'));
    await settled(
      one,
      () =>
        one.deployment.pools[0]!.sets[0]!.drives[0]!.endpoint === path('d2') &&
        one.statuses().every(({ isOnline }) => isOnline),
    );
    const { drives } = one.deployment.pools[0]!.sets[0]!;
    expect(drives.map((drive) => drive!.id)).toEqual(ids);
    expect(drives.map((drive) => drive!.endpoint)).toEqual(['d2', 'd1', 'd3', 'd4'].map(path));
  });

  it('because it is swapped with another drive rejects its writes in progress and discards their files', async () => {
    await formatted(['d{1...4}']);
    const one = await open(['d{1...4}'], { openDrive: (endpoint) => new LocalDrive(endpoint.path) });
    const set = one.deployment.pools[0]!.sets[0]!;
    const before = set.drives.slice(0, 2) as Drive[];
    const writers = before.map((drive) => drive.createPart('transaction', 'data', 1));
    await Promise.all(writers.map((writer) => writer.write([new Uint8Array(1000)])));
    renameSync(path('d1'), path('away'));
    renameSync(path('d2'), path('d1'));
    renameSync(path('away'), path('d2'));
    await settled(
      one,
      () => set.drives[0]!.endpoint === path('d2') && one.statuses().every(({ isOnline }) => isOnline),
    );
    for (const writer of writers)
      await expect(writer.write([new Uint8Array(1000)])).rejects.toMatchObject({ code: 'drive-not-found' });
    for (const drive of before)
      await expect(drive.settle('transaction')).rejects.toMatchObject({ code: 'drive-not-found' });
    for (const drive of set.drives) expect(await drive!.listStaged()).toEqual([]);
    await expect.poll(() => ['d1', 'd2'].flatMap((name) => readdirSync(path(`${name}/.minio.sys/tmp`)))).toEqual([]);
  });
});

describe('a drive that hangs', () => {
  /** Opening a named pipe hangs until a writer opens it. */
  function hang(name: string): { readonly end: () => void } {
    const file = path(`${name}/.minio.sys/format.json`);
    renameSync(file, path('kept.json'));
    execFileSync('mkfifo', [file]);
    linkSync(file, path('pipe'));
    const end = (): void => {
      renameSync(path('kept.json'), file);
      closeSync(openSync(path('pipe'), 'w'));
    };
    return { end };
  }

  const drivesWithThreads = (openedPaths: string[]) => (endpoint: DriveEndpoint) => {
    openedPaths.push(endpoint.path);
    return new LocalDrive(endpoint.path, {
      deadlineMs: 1000,
      startThread: (data) => startOnOwnThread.call(new DriveThreads(1), data),
    });
  };

  it('is not reopened repeatedly, and does not block the return of other drives', async () => {
    await formatted(['d{1...4}']);
    const openedPaths: string[] = [];
    const one = await open(['d{1...4}'], { openDrive: drivesWithThreads(openedPaths) });
    const hung = hang('d4');
    await settled(one, () => !one.statuses()[3]!.isOnline);
    const openedBefore = openedPaths.filter((opened) => opened === path('d4')).length;
    for (let round = 0; round < 3; round++) await one.checkDrives();
    rmSync(path('d1'), { recursive: true });
    mkdirSync(path('d1'));
    await settled(one, () => one.statuses()[0]!.isHealing && one.statuses()[0]!.isOnline);
    expect(openedPaths.filter((opened) => opened === path('d4'))).toHaveLength(openedBefore);
    expect(one.statuses().map(({ isOnline }) => isOnline)).toEqual([true, true, true, false]);
    hung.end();
    await settled(one, () => one.statuses()[3]!.isOnline);
  });

  it('at startup is waited for once, and used when it responds', async () => {
    await formatted(['d{1...4}']);
    const hung = hang('d4');
    const one = await open(['d{1...4}'], { openDrive: drivesWithThreads([]) });
    expect(one.statuses().map(({ isOnline }) => isOnline)).toEqual([true, true, true, false]);
    expect(lines.join('\n')).toMatch(/WARN drive .*d4 is offline: .* did not respond/);
    hung.end();
    await settled(one, () => one.statuses()[3]!.isOnline);
    expect(one.statuses()[3]!.isHealing).toBe(false);
  });
});

/** Repeats the drive check until `isSo` returns true, because a drive rereads its format.json at most once a second. */
async function settled(one: OpenedDeployment, isSo: () => boolean): Promise<void> {
  const deadline = Date.now() + 15_000;
  do {
    await one.checkDrives();
    if (isSo()) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  } while (Date.now() < deadline);
  expect.unreachable(`it did not settle: ${JSON.stringify(one.statuses(), undefined, 1)}\n${lines.join('\n')}`);
}

it.each([
  ['a{1...4}', 'b{1...4}'],
  ['b{1...4}', 'a{1...4}'],
])(
  'the server refuses to format a new pool on the root device if another pool has its own disks: %s %s',
  async (...args) => {
    const openDrive = (endpoint: DriveEndpoint): Drive => {
      const drive = new LocalDrive(endpoint.path);
      const info = drive.info.bind(drive);
      drive.info = async () => ({ ...(await info()), isRootDevice: /b\d$/.test(endpoint.path) });
      return drive;
    };
    await close(await open(['a{1...4}'], { openDrive }));
    await expect(open(args, { openDrive })).rejects.toThrow(/b1 is on the root device/);
    expect(existsSync(path('b1'))).toBe(false);
  },
);
