/** Changes that were staged on a drive and not committed: by servers that are late, and by processes that crashed. */
import { randomUUID } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { LocalDrive } from '../../../../../src/engine/drive/index.js';
import { parseXlMeta, SYSTEM_VOLUME } from '../../../../../src/shared/format/index.js';
import { bytesOf, change, keysOf, putOf, refusal, textOf } from '../../../../support/contracts/drive-samples.js';
import { WAIT_MS } from '../../../../support/wait.js';

let base: string;
let root: string;
let drive: LocalDrive;

beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'mts-drive-'));
  root = join(base, 'root');
  mkdirSync(join(root, 'bucket'), { recursive: true });
  drive = new LocalDrive(root);
});
afterEach(async () => {
  await drive.close();
  rmSync(base, { recursive: true, force: true });
});

describe('when two servers change one object', () => {
  it('a change that a later one has superseded cannot be committed, so only the later one becomes visible', async () => {
    await drive.stage('slow', 'bucket', 'key', putOf({ modTimeNs: 1n }, 'slow'));
    await change(drive, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'quick'));
    await drive.stage('next', 'bucket', 'key', putOf({ modTimeNs: 3n }, 'next'));
    await drive.stage('other', 'bucket', 'another key', putOf({}, 'other'));
    await drive.commit('other');
    await drive.commit('next');
    await drive.commit('next');
    expect(textOf(parseXlMeta(await drive.readXlMeta('bucket', 'key', { inline: true })).inline.get('null')!)).toBe(
      'next',
    );
    await drive.settle('next');
    await drive.settle('slow');

    await drive.stage('slow', 'bucket', 'key', putOf({ modTimeNs: 4n }, 'slow'));
    expect(await drive.stage('last', 'bucket', 'key', putOf({ modTimeNs: 5n }, 'last'))).toEqual({
      changed: false,
      occupiedBy: 'slow',
    });
    await refusal(drive.commit('last'), 'drive-timeout');
    expect(await drive.stage('last', 'bucket', 'key', putOf({ modTimeNs: 5n }, 'last'), 'slow')).toMatchObject({
      changed: true,
    });
    await refusal(drive.commit('slow'), 'drive-timeout');
    // This request was sent earlier, and was delayed by the network.
    expect(await drive.stage('late', 'bucket', 'key', putOf({ modTimeNs: 4n }, 'late'), 'slow')).toEqual({
      changed: false,
      occupiedBy: 'last',
    });
    await refusal(drive.commit('late'), 'drive-timeout');
    await drive.settle('late');
    await drive.commit('last');
    expect(textOf(parseXlMeta(await drive.readXlMeta('bucket', 'key', { inline: true })).inline.get('null')!)).toBe(
      'last',
    );
  });
});

describe('after a crash', () => {
  it('the drive removes the files that MinIO and unfinished writes left in .minio.sys/tmp, and nothing else', async () => {
    const tmp = join(root, SYSTEM_VOLUME, 'tmp');
    for (const path of [
      '.trash/one/xl.meta',
      '.trash/two',
      `${randomUUID()}/xl.meta`,
      `${randomUUID()}/${randomUUID()}/part.1`,
      `${randomUUID()}x17/part.1`,
      'file',
    ]) {
      mkdirSync(join(tmp, path, '..'), { recursive: true });
      writeFileSync(join(tmp, path), 'x');
    }
    mkdirSync(join(tmp, 'odd'));
    symlinkSync('/etc/passwd', join(tmp, 'odd', 'target'));
    symlinkSync('/etc/passwd', join(tmp, 'strange.target'));
    const dataDir = randomUUID();
    await drive.createPart('live', dataDir, 1).write([bytesOf('still being written')]);
    expect(await drive.listStaged()).toEqual([]);
    await vi.waitFor(() => Promise.resolve(expect(readdirSync(tmp)).toEqual([`live.${dataDir}`])), WAIT_MS);
    expect(existsSync('/etc/passwd')).toBe(true);
  });

  it('the drive reports which changes were only staged (prepared for a commit) and which were committed', async () => {
    const staged = putOf({}, 'staged');
    await drive.stage('t1', 'bucket', 'a/staged', staged);
    const dataDir = randomUUID();
    await drive.createPart('t2', dataDir, 1).close();
    await drive.stage('t2', 'bucket', 'a/committed', putOf({ dataDir }));
    await drive.commit('t2', { leavesTrace: true });
    // A committed transaction that needs no cleanup is not reported.
    await drive.stage('t4', 'bucket', 'a/inline', putOf({}, 'x'));
    await drive.commit('t4');
    await change(drive, 'bucket', 'a/gone', putOf({}, 'x'));
    await drive.stage('t3', 'bucket', 'a/gone', { kind: 'remove', versionId: 'null' });
    expect(await drive.listStaged()).toEqual([]);
    await drive.close();
    drive = new LocalDrive(root);
    const found = (await drive.listStaged()).sort((a, b) => a.id.localeCompare(b.id));
    expect(found.map(({ id, path, state }) => [id, path, state])).toEqual([
      ['t1', 'a/staged', 'staged'],
      ['t2', 'a/committed', 'committed'],
      ['t3', 'a/gone', 'staged'],
    ]);
    expect(parseXlMeta(found[0]!.xlMeta!)).toMatchObject({ versions: [{}], inline: { size: 0 } });
    expect(found[1]!.xlMeta).toBeUndefined();
    expect(found[2]!.xlMeta!.length).toBe(0);
    for (const { id } of found) {
      await drive.commit(id);
      await drive.settle(id);
    }
    expect(await keysOf(drive, 'bucket')).toEqual(['a/committed', 'a/inline', 'a/staged']);
    expect(readdirSync(join(root, SYSTEM_VOLUME, 'tmp'))).toEqual([]);
  });

  it('the drive reports a change that another server committed after the drive was reopened, but never cleaned up', async () => {
    await drive.stage('t1', 'bucket', 'key', putOf({}, 'left'));
    await drive.close();
    drive = new LocalDrive(root);
    await drive.commit('t1', { leavesTrace: true });
    expect(await drive.listStaged()).toMatchObject([{ id: 't1', path: 'key', state: 'committed' }]);
    await drive.settle('t1');
    expect(readdirSync(join(root, SYSTEM_VOLUME, 'tmp'))).toEqual([]);
    expect(await keysOf(drive, 'bucket')).toEqual(['key']);
  });

  it('the drive discards a staged change if the object was changed after the staging', async () => {
    await drive.stage('t1', 'bucket', 'key', putOf({ modTimeNs: 1n }, 'stale'));
    await new Promise((resolve) => setTimeout(resolve, 20));
    await change(drive, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'newer'));
    await drive.close();
    drive = new LocalDrive(root);
    expect(await drive.listStaged()).toEqual([]);
    await drive.commit('t1');
    expect(textOf(parseXlMeta(await drive.readXlMeta('bucket', 'key', { inline: true })).inline.get('null')!)).toBe(
      'newer',
    );
  });

  it('the drive discards a staged change if its key was deleted after the staging, whether or not the object existed', async () => {
    await drive.stage('late', 'bucket', 'absent', putOf({ modTimeNs: 1n }, 'late'));
    await change(drive, 'bucket', 'absent', { kind: 'remove', versionId: 'null' });
    await change(drive, 'bucket', 'removed', putOf({ modTimeNs: 1n }, 'first'));
    const dataDir = randomUUID();
    await drive.createPart('late too', dataDir, 1).close();
    await drive.stage('late too', 'bucket', 'removed', putOf({ modTimeNs: 2n, dataDir }));
    await change(drive, 'bucket', 'removed', { kind: 'remove', versionId: 'null' });
    await drive.stage('other', 'bucket', 'other', putOf({}, 'other'));
    await drive.close();
    drive = new LocalDrive(root);
    expect((await drive.listStaged()).map(({ id }) => id)).toEqual(['other']);
    expect(await keysOf(drive, 'bucket')).toEqual([]);
  });

  it('the drive discards a change that the crashed process staged if the object is changed again before recovery runs', async () => {
    const dataDir = randomUUID();
    await drive.createPart('late', dataDir, 1).close();
    await drive.stage('late', 'bucket', 'absent', putOf({ modTimeNs: 1n, dataDir }));
    await change(drive, 'bucket', 'newer', putOf({ modTimeNs: 1n }, 'first'));
    await drive.stage('late too', 'bucket', 'newer', putOf({ modTimeNs: 2n }, 'late'));
    await drive.stage('other', 'bucket', 'other', putOf({}, 'other'));
    await drive.close();
    drive = new LocalDrive(root);
    await change(drive, 'bucket', 'absent', { kind: 'remove', versionId: 'null' });
    await change(drive, 'bucket', 'newer', putOf({ modTimeNs: 3n }, 'newer'));
    expect((await drive.listStaged()).map(({ id }) => id)).toEqual(['other']);
    await drive.commit('late');
    await drive.commit('late too');
    expect(await keysOf(drive, 'bucket')).toEqual(['newer']);
    expect(textOf(parseXlMeta(await drive.readXlMeta('bucket', 'newer', { inline: true })).inline.get('null')!)).toBe(
      'newer',
    );
  });

  it('the drive removes the data of a commit that a power loss interrupted, if the object changes before recovery', async () => {
    const dataDir = randomUUID();
    await drive.createPart('torn', dataDir, 1).close();
    await drive.stage('torn', 'bucket', 'key', putOf({ modTimeNs: 1n, dataDir }));
    await drive.close();
    mkdirSync(join(root, 'bucket', 'key'));
    renameSync(join(root, SYSTEM_VOLUME, 'tmp', `torn.${dataDir}`), join(root, 'bucket', 'key', dataDir));
    drive = new LocalDrive(root);
    await change(drive, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'newer'));
    expect(readdirSync(join(root, 'bucket', 'key'))).toEqual(['xl.meta']);
    expect(readdirSync(join(root, SYSTEM_VOLUME, 'tmp'))).toEqual([]);
  });

  it('the drive removes the data of a commit that was interrupted by unplugging the drive, if the object changes before recovery', async () => {
    const dataDir = randomUUID();
    await drive.createPart('torn', dataDir, 1).close();
    await drive.stage('torn', 'bucket', 'key', putOf({ modTimeNs: 1n, dataDir }));
    mkdirSync(join(root, 'bucket', 'key'));
    renameSync(join(root, SYSTEM_VOLUME, 'tmp', `torn.${dataDir}`), join(root, 'bucket', 'key', dataDir));
    renameSync(root, join(base, 'away'));
    await refusal(drive.settle('torn'), 'drive-not-found');
    renameSync(join(base, 'away'), root);
    await change(drive, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'newer'));
    expect(readdirSync(join(root, 'bucket', 'key'))).toEqual(['xl.meta']);
    expect(readdirSync(join(root, SYSTEM_VOLUME, 'tmp'))).toEqual([]);
  });

  it('the drive reports a staged change as abandoned only once it has been idle for the given time, as after its writer disconnects', async () => {
    await drive.stage('t1', 'bucket', 'key', putOf({}, 'left'));
    expect(await drive.listStaged()).toEqual([]);
    expect(await drive.listStaged({ abandonedMs: 60_000 })).toEqual([]);
    expect(await drive.listStaged({ abandonedMs: 0 })).toMatchObject([{ id: 't1', path: 'key', state: 'staged' }]);
    await drive.commit('t1');
    await drive.settle('t1');
    expect(await drive.listStaged({ abandonedMs: 0 })).toEqual([]);
    expect(await keysOf(drive, 'bucket')).toEqual(['key']);
  });

  it('the drive immediately reports a staged change as abandoned if its commit failed because another drive was temporarily at its path', async () => {
    const format = join(root, SYSTEM_VOLUME, 'format.json');
    const carry = (id: string): void =>
      writeFileSync(
        format,
        JSON.stringify({ version: '1', format: 'xl', id: 'd', xl: { version: '3', this: id, sets: [[id]] } }),
      );
    const [own, other] = [randomUUID(), randomUUID()];
    mkdirSync(join(root, SYSTEM_VOLUME));
    carry(own);
    drive.attach(own);
    await drive.stage('t1', 'bucket', 'key', putOf({}, 'open'));
    carry(other);
    await vi.waitFor(() => expect(drive.info()).rejects.toMatchObject({ code: 'drive-foreign' }), WAIT_MS);
    await refusal(drive.commit('t1'), 'drive-foreign');
    carry(own);
    await vi.waitFor(async () => void (await drive.info()), WAIT_MS);
    expect(await drive.listStaged({ abandonedMs: 60_000 })).toMatchObject([{ id: 't1', path: 'key', state: 'staged' }]);
  });

  it('the drive removes leftover part files when it returns, if it was offline when their transaction was cleaned up', async () => {
    const tmp = join(root, SYSTEM_VOLUME, 'tmp');
    const written = drive.createPart('written', randomUUID(), 1);
    await written.write([bytesOf('so far')]);
    await drive.createPart('closed', randomUUID(), 1).close();
    await drive.createPart('under-way', randomUUID(), 1).close();
    renameSync(root, join(base, 'away'));
    await vi.waitFor(() => expect(drive.settle('another')).rejects.toMatchObject({ code: 'drive-not-found' }), WAIT_MS);
    await written.abort();
    for (const transaction of ['written', 'closed', 'of another life'])
      await expect(drive.settle(transaction)).rejects.toMatchObject({ code: 'drive-not-found' });
    renameSync(join(base, 'away'), root);
    await vi.waitFor(async () => void (await drive.info()), WAIT_MS);
    expect(await drive.listStaged({ abandonedMs: 0 })).toEqual([]);
    await vi.waitFor(
      () => Promise.resolve(expect(readdirSync(tmp).map((name) => name.split('.')[0])).toEqual(['under-way'])),
      WAIT_MS,
    );
  });

  it('the drive discards a staged change whose file is truncated', async () => {
    await drive.stage('t1', 'bucket', 'key', putOf({}, 'cut short'));
    await drive.close();
    const [name] = readdirSync(join(root, SYSTEM_VOLUME, 'tmp'));
    const file = join(root, SYSTEM_VOLUME, 'tmp', name!);
    writeFileSync(file, readFileSync(file).subarray(0, 20));
    drive = new LocalDrive(root);
    expect(await drive.listStaged()).toEqual([]);
    await vi.waitFor(() => Promise.resolve(expect(existsSync(file)).toBe(false)), WAIT_MS);
  });
});
