/** A drive whose thread cannot start because the process is overloaded. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DriveThreads, LocalDrive } from '../../../../src/engine/drive/index.js';
import { startOnOwnThread } from '../../../support/doubles/kept-threads.js';
import { temporaryFolder } from '../../../support/folders.js';

const workerThreads = process.getBuiltinModule('node:worker_threads');
const { Worker } = workerThreads;

function withoutThreads(): never {
  throw Object.assign(new Error('EAGAIN'), { code: 'ERR_WORKER_INIT_FAILED' });
}

const failingWith = (code: string, message: string) =>
  function () {
    return new Worker(`throw Object.assign(new Error('${message}'), { code: '${code}' })`, { eval: true });
  };

/** Two drives that share a thread, which is started by `start` until `recover` is called. */
function open(start: () => InstanceType<typeof Worker>) {
  const spy = vi.spyOn(workerThreads, 'Worker').mockImplementation(start);
  const folder = temporaryFolder('thread-start');
  const threads = new DriveThreads(1);
  const drives: LocalDrive[] = [];
  onTestFinished(async () => {
    spy.mockRestore();
    await Promise.all(drives.map((drive) => drive.close()));
    folder[Symbol.dispose]();
  });
  for (const name of ['d1', 'd2']) {
    const directory = join(String(folder), name);
    mkdirSync(join(directory, 'photos'), { recursive: true });
    drives.push(new LocalDrive(directory, { startThread: (data) => startOnOwnThread.call(threads, data) }));
  }
  return { drives, recover: () => spy.mockRestore() };
}

it.each([
  ['threads', withoutThreads, 'out-of-memory'],
  ['descriptors for its event loop', failingWith('ERR_WORKER_INIT_FAILED', 'failure: EMFILE'), 'out-of-files'],
  ['descriptors for package.json', failingWith('ERR_INVALID_PACKAGE_CONFIG', 'too many open files.'), 'out-of-files'],
  ['descriptors for its script', failingWith('EMFILE', 'too many open files'), 'out-of-files'],
])('drives stay online and recover if their thread lacks %s', async (_, start, code) => {
  const { drives, recover } = open(start);
  await Promise.all(drives.map((drive) => expect(drive.makeVolume('refused')).rejects.toMatchObject({ code })));
  expect(drives.map(({ state }) => state)).toEqual(['online', 'online']);
  recover();
  for (const drive of drives) expect((await drive.listVolumes()).map(({ name }) => name)).toEqual(['photos']);
});

it('drives close while their thread cannot start', async () => {
  const { drives } = open(withoutThreads);
  await Promise.all(drives.map((drive) => drive.close()));
  expect(drives.map(({ state }) => state)).toEqual(['offline', 'offline']);
});

it('drives become faulty if their thread fails to start for a reason other than a shortage of threads, memory or file descriptors', async () => {
  const { drives } = open(failingWith('ERR_MODULE_NOT_FOUND', 'no script'));
  for (const drive of drives) await expect(drive.listVolumes()).rejects.toMatchObject({ code: 'drive-faulty' });
  expect(drives.map(({ state }) => state)).toEqual(['faulty', 'faulty']);
});
