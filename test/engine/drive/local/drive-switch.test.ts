/** Takes a local drive offline and online with its `DriveSwitch`. test/e2e/cluster tests drives that really hang. */
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';

import { DriveSwitch, DriveThreads, HungCallError, LocalDrive } from '../../../../src/engine/drive/index.js';
import { temporaryFolder } from '../../../support/folders.js';
import { until } from '../../../support/wait.js';

function openFilesIn(directory: string): string[] {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return [readlinkSync(`/proc/self/fd/${fd}`)].filter((path) => path.startsWith(directory));
    } catch {
      return [];
    }
  });
}

it.each(['its own', 'a shared'])(
  'a drive with %s thread closes its files when it is taken offline, and refuses to commit an interrupted part once it is online again',
  async (kind) => {
    using folder = temporaryFolder('switch');
    const [path, otherPath] = [`${String(folder)}/one`, `${String(folder)}/other`];
    for (const directory of [path, otherPath])
      mkdirSync(`${directory}/.minio.sys/multipart/upload`, { recursive: true });
    const threads = new DriveThreads(kind === 'a shared' ? 1 : 2);
    const startThread = threads.start.bind(threads);
    const driveSwitch = new DriveSwitch(path);
    const drive = new LocalDrive(path, { driveSwitch, startThread });
    const other = new LocalDrive(otherPath, { startThread });
    const [transaction, dataDir] = [randomUUID(), randomUUID()];
    const writer = drive.createPart(transaction, dataDir, 1);
    await writer.write([new Uint8Array(100)]);
    await writer.close();
    expect(openFilesIn(path)).not.toEqual([]);

    const waiting = drive.listVolumes();
    driveSwitch.turnOff();
    await expect(waiting).rejects.toThrow('was taken offline');
    await expect(drive.info()).rejects.toMatchObject({ code: 'drive-not-found' });
    expect(drive.state).toBe('offline');
    expect(await driveSwitch.isReleased()).toBe(true);
    expect(openFilesIn(path)).toEqual([]);
    expect(await other.listVolumes()).toEqual([]);

    driveSwitch.turnOn();
    expect(await drive.listVolumes()).toEqual([]);
    const interrupted = 'taken offline during this write';
    await expect(drive.commitPart(transaction, 'upload', dataDir, 1, new Uint8Array(1))).rejects.toThrow(interrupted);
    await Promise.all([drive.close(), other.close()]);
  },
);

it.each([
  ['the call returns', 0],
  ['another file system is mounted', 1],
])('a drive that was taken offline during a hung call gets a new thread only when %s', async (_, deviceChange) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  using folder = temporaryFolder('switch');
  const driveSwitch = new DriveSwitch(String(folder));
  driveSwitch.deviceId = statSync(String(folder)).dev + deviceChange;
  let endThread = (): void => undefined;
  const ended = new Promise<void>((resolve) => (endThread = resolve));
  const startThread = vi.fn(() => ({ on() {}, schedule() {}, unref() {}, terminate: () => ended }));
  const drive = new LocalDrive(String(folder), { driveSwitch, startThread });
  onTestFinished(endThread);
  const hung = drive.listVolumes();
  driveSwitch.turnOff();
  await expect(hung).rejects.toBeInstanceOf(HungCallError);
  const isReleased = driveSwitch.isReleased();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await isReleased).toBe(false);
  vi.useRealTimers();

  driveSwitch.turnOn();
  if (deviceChange === 0) {
    await stat(String(folder));
    await setImmediate();
    expect([drive.state, startThread.mock.calls.length]).toEqual(['offline', 1]);
    endThread();
  }
  await until(() => drive.state === 'online');
  expect(startThread).toHaveBeenCalledTimes(2);
});
