// @module-tag long
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  closeSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { LocalDrive, type HungCallError } from '../../../../src/engine/drive/index.js';
import { ThreadLink, type DriveThread } from '../../../../src/engine/drive/local/thread-link.js';
import { parseXlMeta, SYSTEM_VOLUME } from '../../../../src/shared/format/index.js';
import { describeDrive } from '../../../support/contracts/drive.js';
import {
  bytesOf,
  change,
  keysOf,
  putOf,
  putWithParts,
  readPart,
  refusal,
  textOf,
  versionIds,
} from '../../../support/contracts/drive-samples.js';
import { WAIT_MS } from '../../../support/wait.js';

describeDrive('LocalDrive', () => {
  const folder = mkdtempSync(join(tmpdir(), 'mts-drive-'));
  const drive = new LocalDrive(folder);
  return Promise.resolve({
    drive,
    close: async () => {
      await drive.close();
      rmSync(folder, { recursive: true, force: true });
    },
  });
});

const ID = '6a2b1c3d-0000-4000-8000-00000000000a';

function format(root: string, id: string): void {
  mkdirSync(join(root, SYSTEM_VOLUME), { recursive: true });
  writeFileSync(
    join(root, SYSTEM_VOLUME, 'format.json'),
    JSON.stringify({ version: '1', format: 'xl', id: 'd', xl: { version: '3', this: id, sets: [[id]] } }),
  );
}

describe('LocalDrive', () => {
  let base: string;
  let root: string;
  let drive: LocalDrive;

  beforeEach(() => {
    base = mkdtempSync(join(tmpdir(), 'mts-drive-'));
    root = join(base, 'root');
    format(root, ID);
    mkdirSync(join(root, 'bucket'));
    drive = new LocalDrive(root);
    drive.attach(ID);
  });
  afterEach(async () => {
    await drive.close();
    rmSync(base, { recursive: true, force: true });
  });

  it('refuses every change when opened read-only, and leaves the directory unchanged', async () => {
    await putWithParts(drive, 'bucket', 'key', 'hello');
    const stamps = (): string[] =>
      readdirSync(root, { recursive: true }).map(
        (name) =>
          `${String(name)} ${statSync(join(root, String(name))).mtimeMs} ${statSync(join(root, String(name))).ctimeMs}`,
      );
    const before = stamps();
    const reader = new LocalDrive(root, { isReadOnly: true });
    expect(await keysOf(reader, 'bucket')).toEqual(['key']);
    await refusal(reader.stage('t1', 'bucket', 'key', putOf({}, 'x')), 'drive-read-only');
    await refusal(reader.writeFile('bucket', 'x', bytesOf('x')), 'drive-read-only');
    await refusal(reader.makeVolume('new'), 'drive-read-only');
    await refusal(reader.remove('bucket', 'key'), 'drive-read-only');
    await refusal(reader.listStaged(), 'drive-read-only');
    await refusal(reader.createPart('t2', randomUUID(), 1).write([bytesOf('x')]), 'drive-read-only');
    await reader.close();
    expect(stamps()).toEqual(before);
  });

  it('sends only 32 of many concurrent deletions to its thread at a time, so that other calls do not queue behind all of them', async () => {
    const removal = { kind: 'remove', versionId: 'null' } as const;
    const stages = Array.from({ length: 500 }, (_, index) => drive.stage(`t${index}`, 'bucket', `k${index}`, removal));
    expect(drive.calls.waiting).toBe(32);
    await Promise.all(stages);
  });

  it('lists only the requested interrupted transaction if it is given a transaction ID', async () => {
    for (const id of ['t1', 't12']) await drive.stage(id, 'bucket', id, putOf({}, 'x'));
    expect(await drive.listStaged({ abandonedMs: 0, only: 't1' })).toMatchObject([{ id: 't1' }]);
    expect(await drive.listStaged()).toHaveLength(2);
  });

  describe('identity', () => {
    it('is online and accepts writes while its format.json has the expected drive ID', async () => {
      await change(drive, 'bucket', 'key', putOf({}, 'x'));
      expect(drive.id).toBe(ID);
      expect(drive.state).toBe('online');
    });

    it('is offline while its root is missing, and resumes when it returns', async () => {
      await putWithParts(drive, 'bucket', 'key', 'hello');
      renameSync(root, `${root}-away`);
      await refusal(drive.readXlMeta('bucket', 'other', { inline: true }), 'drive-not-found');
      await refusal(drive.stage('t1', 'bucket', 'key', putOf({}, 'x')), 'drive-not-found');
      await refusal(drive.writeFile('bucket', 'x', bytesOf('x')), 'drive-not-found');
      await refusal(drive.makeVolume('new'), 'drive-not-found');
      await refusal(drive.createPart('t2', randomUUID(), 1).write([bytesOf('x')]), 'drive-not-found');
      await refusal(keysOf(drive, 'bucket'), 'drive-not-found');
      await refusal(drive.listStaged(), 'drive-not-found');
      await refusal(drive.info(), 'drive-not-found');
      expect(drive.state).toBe('offline');
      expect(existsSync(root)).toBe(false);
      renameSync(`${root}-away`, root);
      await vi.waitFor(() => Promise.resolve(expect(drive.state).toBe('online')), WAIT_MS);
      expect(await versionIds(drive, 'bucket', 'key')).toEqual(['null']);
      await change(drive, 'bucket', 'key', putOf({ modTimeNs: 1n }, 'again'));
    });

    it('writes nothing to the empty mount point of an unmounted drive', async () => {
      await change(drive, 'bucket', 'key', putOf({}, 'x'));
      renameSync(root, `${root}-away`);
      mkdirSync(root);
      await refusal(drive.stage('t1', 'bucket', 'key', putOf({}, 'x')), 'drive-unformatted');
      await refusal(drive.makeVolume('new'), 'drive-unformatted');
      await refusal(drive.writeFile(SYSTEM_VOLUME, 'config/x', bytesOf('x')), 'drive-unformatted');
      await refusal(drive.createPart('t2', randomUUID(), 1).write([bytesOf('x')]), 'drive-unformatted');
      expect(readdirSync(root)).toEqual([]);
      expect(drive.state).toBe('unformatted');
    });

    it('refuses every call once it is replaced by another drive or its format.json is damaged', async () => {
      await change(drive, 'bucket', 'key', putOf({}, 'x'));
      for (const text of [JSON.stringify({ xl: { this: randomUUID() } }), '{"xl":', '']) {
        writeFileSync(join(root, SYSTEM_VOLUME, 'format.json'), text);
        await refusal(drive.readFile('bucket', 'x'), 'drive-foreign');
        await refusal(drive.readXlMeta('bucket', 'key', { inline: true }), 'drive-foreign');
        await refusal(drive.stage('t1', 'bucket', 'key', putOf({}, 'x')), 'drive-foreign');
        expect(drive.state).toBe('foreign');
      }
      format(root, ID);
      await vi.waitFor(() => refusal(drive.readFile('bucket', 'x'), 'file-not-found'), WAIT_MS);
      expect(drive.state).toBe('online');
    });

    it('writes nothing to another drive that has just replaced it', async () => {
      mkdirSync(join(root, SYSTEM_VOLUME, 'multipart/upload'), { recursive: true });
      await change(drive, 'bucket', 'key', putOf({}, 'x'));
      format(root, randomUUID());
      // The other drive's part file of the same name holds another shard, and nothing in the file would reveal a
      // mix-up.
      await refusal(drive.createPart(randomUUID(), randomUUID(), 1).write([bytesOf('x')]), 'drive-foreign');
      const back = async (): Promise<void> => {
        format(root, ID);
        await vi.waitFor(() => refusal(drive.readFile('bucket', 'x'), 'file-not-found'), WAIT_MS);
      };
      await back();
      const [transaction, dataDir] = [randomUUID(), randomUUID()];
      const writer = drive.createPart(transaction, dataDir, 1);
      await writer.write([bytesOf('x')]);
      await writer.close();
      format(root, randomUUID());
      await refusal(drive.commitPart(transaction, 'multipart/upload', dataDir, 1, bytesOf('meta')), 'drive-foreign');
      await back();
      const staged = randomUUID();
      await drive.stage(staged, 'bucket', 'key', putOf({}, 'y'));
      format(root, randomUUID());
      await refusal(drive.commit(staged), 'drive-foreign');
      await refusal(drive.stage(randomUUID(), 'bucket', 'key', putOf({}, 'y')), 'drive-foreign');
    });

    it('is not formatted if another drive has replaced the empty one that was checked', async () => {
      const fresh = new LocalDrive(root);
      const formatFile = join(SYSTEM_VOLUME, 'format.json');
      const before = readFileSync(join(root, formatFile), 'utf8');
      await refusal(
        fresh.writeFile(SYSTEM_VOLUME, 'format.json', bytesOf('new'), { isFormatting: true }),
        'drive-foreign',
      );
      await refusal(
        fresh.writeFile(SYSTEM_VOLUME, 'buckets/.healing.bin', bytesOf('new'), { isFormatting: true }),
        'drive-foreign',
      );
      expect(readFileSync(join(root, formatFile), 'utf8')).toBe(before);
      expect(existsSync(join(root, SYSTEM_VOLUME, 'buckets'))).toBe(false);
      rmSync(join(root, formatFile));
      await fresh.writeFile(SYSTEM_VOLUME, 'format.json', bytesOf('new'), { isFormatting: true });
      expect(readFileSync(join(root, formatFile), 'utf8')).toBe('new');
      await fresh.close();
    });

    it('reads nothing from another drive that replaced it during a read', async () => {
      const [dataDir, otherId] = [randomUUID(), '6a2b1c3d-0000-4000-8000-00000000000b'];
      const other = join(base, 'other');
      for (const [folder, id] of [
        [root, ID],
        [other, otherId],
      ] as const) {
        format(folder, id);
        mkdirSync(join(folder, 'bucket', 'key', dataDir), { recursive: true });
        for (const number of [1, 2])
          writeFileSync(join(folder, 'bucket', 'key', dataDir, `part.${number}`), `${id} ${number}`);
      }
      const target = new Uint8Array(new SharedArrayBuffer(ID.length + 2));
      const reader = drive.openData('bucket', 'key', dataDir);
      await reader.read(1, 0, target);
      renameSync(root, `${root}-away`);
      renameSync(other, root);
      await refusal(reader.read(2, 0, target), 'drive-foreign');
      drive.attach(otherId);
      await refusal(reader.read(2, 0, target), 'drive-foreign');
      await reader.read(1, 0, target);
      expect(textOf(Uint8Array.from(target))).toBe(`${ID} 1`);
      reader.close();
      expect(await readPart(drive, 'bucket', 'key', dataDir, target.length, 0, 2)).toBe(`${otherId} 2`);
    });

    it('fails calls with drive-not-found until its directory is created', async () => {
      const late = new LocalDrive(join(base, 'late'));
      await refusal(late.listVolumes(), 'drive-not-found');
      await refusal(late.makeVolume('bucket'), 'drive-not-found');
      mkdirSync(join(base, 'late'));
      await vi.waitFor(async () => {
        await late.makeVolume('bucket');
      }, WAIT_MS);
      await late.close();
    });
  });

  describe('file system faults', { tags: ['system'] }, () => {
    const canMount = process.getuid?.() === 0 && process.platform === 'linux' && tryMount();

    function tryMount(): boolean {
      const folder = mkdtempSync(join(tmpdir(), 'mts-drive-mount-'));
      try {
        execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', folder], { stdio: 'ignore' });
        execFileSync('umount', [folder]);
        return true;
      } catch {
        return false;
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    }

    const onTmpfs = async (
      size: string,
      use: (mounted: LocalDrive, folder: string) => Promise<void>,
    ): Promise<void> => {
      const folder = join(base, 'mounted');
      mkdirSync(folder);
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', folder]);
      const mounted = new LocalDrive(folder);
      try {
        format(folder, ID);
        mounted.attach(ID);
        await use(mounted, folder);
      } finally {
        await mounted.close();
        execFileSync('umount', [folder]);
      }
    };

    it.skipIf(!canMount)('removes objects and versions when no inode is free (needs root)', async () => {
      await onTmpfs('4m,nr_inodes=200', async (mounted, folder) => {
        const [older, newer] = [randomUUID(), randomUUID()];
        await mounted.makeVolume('bucket');
        await change(mounted, 'bucket', 'small', putOf({}, 'hello'));
        await putWithParts(mounted, 'bucket', 'large', 'content');
        await putWithParts(mounted, 'bucket', 'versions', 'older', { versionId: older, modTimeNs: 1n });
        const dataDir = await putWithParts(mounted, 'bucket', 'versions', 'newer', { versionId: newer, modTimeNs: 2n });
        expect(() => {
          for (let i = 0; i < 200; i++) writeFileSync(join(folder, `somebody's ${i}`), '');
        }).toThrow('ENOSPC');
        const remove = async (path: string, versionId = 'null'): Promise<void> => {
          await change(mounted, 'bucket', path, { kind: 'remove', versionId });
          // Another program immediately takes the space that a removal frees.
          expect(() => {
            for (let i = 0; i < 200; i++) writeFileSync(join(folder, `after ${path} ${versionId} ${i}`), '');
          }).toThrow('ENOSPC');
        };
        await remove('versions', newer);
        expect(await versionIds(mounted, 'bucket', 'versions')).toEqual([older]);
        expect(existsSync(join(folder, 'bucket/versions', dataDir))).toBe(false);
        for (const path of ['small', 'large']) await remove(path);
        await remove('versions', older);
        expect(readdirSync(join(folder, 'bucket'))).toEqual([]);
        expect(readdirSync(join(folder, '.minio.sys/tmp'))).toEqual([]);
        await refusal(change(mounted, 'bucket', 'new', putOf({}, 'hello')), 'drive-full');
      });
    });

    it.skipIf(!canMount)('reports that it is full and keeps its data (needs root, to mount a tmpfs)', async () => {
      await onTmpfs('1m', async (mounted) => {
        await mounted.makeVolume('bucket');
        await change(mounted, 'bucket', 'key', putOf({}, 'hello'));
        const dataDir = randomUUID();
        const writer = mounted.createPart('t1', dataDir, 1);
        await refusal(writer.write([new Uint8Array(2 * 1024 * 1024)]), 'drive-full');
        await refusal(writer.close(), 'drive-full');
        await refusal(mounted.writeFile('bucket', 'big', new Uint8Array(1024 * 1024)), 'drive-full');
        await refusal(
          mounted.stage('t2', 'bucket', 'key', putOf({ modTimeNs: 1n }, 'x'.repeat(500_000))),
          'drive-full',
        );
        expect(mounted.state).toBe('online');
        await writer.abort();
        await mounted.settle('t1');
        await mounted.settle('t2');
        expect(await mounted.listDir(SYSTEM_VOLUME, 'tmp')).toEqual([]);
        expect(
          textOf(parseXlMeta(await mounted.readXlMeta('bucket', 'key', { inline: true })).inline.get('null')!),
        ).toBe('hello');
        await change(mounted, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'fits'));
      });
    });

    it.skipIf(!canMount)('reports that it is read-only and stays readable (needs root, to remount)', async () => {
      await onTmpfs('1m', async (mounted, folder) => {
        await mounted.makeVolume('bucket');
        await change(mounted, 'bucket', 'key', putOf({}, 'hello'));
        execFileSync('mount', ['-o', 'remount,ro', folder]);
        await refusal(mounted.stage('t1', 'bucket', 'key', putOf({}, 'x')), 'drive-read-only');
        await refusal(mounted.createPart('t2', randomUUID(), 1).close(), 'drive-read-only');
        await refusal(mounted.makeVolume('new'), 'drive-read-only');
        await refusal(mounted.writeFile('bucket', 'x', bytesOf('x')), 'drive-read-only');
        expect(await versionIds(mounted, 'bucket', 'key')).toEqual(['null']);
        execFileSync('mount', ['-o', 'remount,rw', folder]);
        await change(mounted, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'again'));
      });
    });

    it.each(['abort', 'settle'])(
      'fails the close of a part file, and leaves no temporary file, if %s is called before the close has finished',
      async (call) => {
        const writer = drive.createPart('t1', randomUUID(), 1);
        const [, closed] = await Promise.allSettled([
          writer.write([new Uint8Array(1_000_000)]),
          writer.close(),
          call === 'abort' ? writer.abort() : drive.settle('t1'),
        ]);
        await drive.settle('t1');
        expect(closed).toMatchObject({ reason: { code: 'file-not-found' } });
        expect(readdirSync(join(root, '.minio.sys/tmp')).filter((name) => name.startsWith('t1'))).toEqual([]);
      },
    );

    it('times out a hung call, refuses others immediately, and recovers', async () => {
      const slow = new LocalDrive(root, { deadlineMs: 1500 });
      slow.attach(ID);
      execFileSync('mkfifo', [join(root, 'bucket', 'fifo')]);
      await slow.info();
      // Opening a named pipe blocks the thread until somebody writes to it.
      const hung = slow.readFile('bucket', 'fifo');
      await refusal(hung, 'drive-timeout');
      const ended = hung.catch((error: HungCallError) => error.ended).then(() => 'ended');
      expect(slow.state).toBe('faulty');
      await refusal(slow.readFile('bucket', 'x'), 'drive-faulty');
      expect(await Promise.race([ended, sleep(20, 'hung')])).toBe('hung');
      closeSync(openSync(join(root, 'bucket', 'fifo'), 'w'));
      expect(await ended).toBe('ended');
      await vi.waitFor(() => Promise.resolve(expect(slow.state).toBe('online')), WAIT_MS);
      await refusal(slow.readFile('bucket', 'x'), 'file-not-found');
      await slow.close();
    });

    it('can be closed while a call hangs', async () => {
      const slow = new LocalDrive(root, { deadlineMs: 300 });
      execFileSync('mkfifo', [join(root, 'bucket', 'fifo')]);
      await refusal(slow.readFile('bucket', 'fifo'), 'drive-timeout');
      await slow.close();
      await refusal(slow.readFile('bucket', 'x'), 'drive-not-found');
      closeSync(openSync(join(root, 'bucket', 'fifo'), 'w'));
    });

    it.each([
      [0, 'SIGTERM'],
      [1, 'SIGKILL'],
    ])('ends the process by a signal if a hung call would block its exit: exit code %i becomes %s', (code, signal) => {
      execFileSync('mkfifo', [join(root, 'bucket', 'fifo')]);
      const program = `
        import { LocalDrive } from ${JSON.stringify(new URL('../../../../dist/src/engine/drive/index.js', import.meta.url).href)};
        process.on('SIGTERM', () => {});
        const drive = new LocalDrive(${JSON.stringify(root)}, { deadlineMs: 300 });
        await drive.readFile('bucket', 'fifo').catch(({ code }) => console.log(code));
        await drive.close();
        process.exitCode = ${code};`;
      const ended = spawnSync(process.execPath, ['--input-type=module', '--eval', program], {
        encoding: 'utf8',
        timeout: 20_000,
        killSignal: 'SIGINT',
      });
      expect(ended).toMatchObject({ stdout: 'drive-timeout\n', signal });
    });

    it('is permanently faulty when its thread dies, and fails all calls in progress', async () => {
      const worker = new Worker(
        'const { parentPort } = require("node:worker_threads"); parentPort.on("message", () => process.exit(1));',
        { eval: true },
      );
      const thread: DriveThread = {
        on: (event: string, listener: never) => worker.on(event, listener),
        schedule: (write) => worker.postMessage(write().batch),
        terminate: () => worker.terminate(),
        unref: () => worker.unref(),
      };
      const link = new ThreadLink(thread, 'dead', 10_000);
      await refusal(link.call('info', []), 'drive-faulty');
      await refusal(link.call('info', []), 'drive-faulty');
      expect(link.state).toBe('faulty');
      await link.close();
    });

    it('refuses calls once it is closed', async () => {
      const closed = new LocalDrive(root);
      const under = closed.listVolumes();
      await closed.close();
      await closed.close();
      expect((await under).length).toBe(1);
      await refusal(closed.listVolumes(), 'drive-not-found');
      expect(closed.state).toBe('offline');
    });
  });

  it('removes a big tree without holding up other calls', async () => {
    for (let index = 0; index < 3000; index++)
      mkdirSync(join(root, 'bucket', 'tree', `d${index % 100}`, `k${index}`), { recursive: true });
    await change(drive, 'bucket', 'key', putOf({}, 'x'));
    let isRemoved = false;
    const removal = drive.remove('bucket', 'tree').then(() => (isRemoved = true));
    await drive.readXlMeta('bucket', 'key', { inline: true });
    await drive.readXlMeta('bucket', 'key', { inline: true });
    expect(isRemoved).toBe(false);
    expect(existsSync(join(root, 'bucket', 'tree'))).toBe(false);
    await removal;
    expect(readdirSync(join(root, SYSTEM_VOLUME, 'tmp'))).toEqual([]);
  });

  it('reads shards directly into shared WebAssembly memory', async () => {
    const { Memory } = Reflect.get(globalThis, 'WebAssembly') as {
      Memory: new (options: object) => { readonly buffer: SharedArrayBuffer };
    };
    const memory = new Memory({ initial: 1, maximum: 4, shared: true });
    const target = new Uint8Array(memory.buffer, 1000, 5);
    const dataDir = await putWithParts(drive, 'bucket', 'key', 'hello');
    const reader = drive.openData('bucket', 'key', dataDir);
    await reader.read(1, 0, target);
    reader.close();
    expect(Buffer.from(target).toString()).toBe('hello');
    expect(statSync(join(root, 'bucket', 'key', dataDir, 'part.1')).size).toBe(5);
    expect(await readPart(drive, 'bucket', 'key', dataDir, 5)).toBe('hello');
  });
});
