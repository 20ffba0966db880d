/** What transfers ask of the operating system: syncs, permissions, direct I/O and standard input. */
import fs from 'node:fs';
import { Readable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Backup } from '../../../src/operations/mirror/backup.js';
import { copyFromInput, copyToStream, DryRun } from '../../../src/operations/transfer/index.js';
import { realDirectory } from '../../../src/operations/transfer/real-path.js';
import { BlockWriter } from '../../../src/operations/transfer/sink/block-writer.js';
import { publish } from '../../../src/operations/transfer/sink/local-target.js';
import { StreamSink } from '../../../src/operations/transfer/sink/stream-sink.js';
import { onBuiltin } from '../../doubles/builtin-spy.js';
import { copy } from './copy.js';
import { Scene } from './scene.js';

const MIB = 2 ** 20;
const { signal } = new AbortController();

/** Each directory that is synced, with the files at that moment. */
function recordSyncs(scene: Scene): string[] {
  const [syncs, { open }] = [[] as string[], fs.promises];
  onBuiltin(vi.spyOn(fs.promises, 'open')).mockImplementation(async (...call) => {
    const handle = await open(...call);
    vi.spyOn(handle, 'sync').mockImplementation(() =>
      Promise.resolve(void syncs.push(`${scene.short(call[0])}: ${scene.state}`)),
    );
    return handle;
  });
  return syncs;
}

it.each([
  ['f', false, []],
  ['f', true, ['d: d/g f x/b/k']],
  ['x/b/k', true, ['d: d/g f x/b/k']],
])('copying %s (move: %s) syncs the directories %j before the source is removed', async (from, isMove, expected) => {
  const scene = new Scene('f x/b/k');
  const syncs = recordSyncs(scene);
  await copy(scene.at(from), scene.at('d/g'), scene.context(), { isMove });
  expect(syncs).toEqual(expected);
});

it('syncs the backup of a file that will be overwritten, and leaves other links to an earlier backup alone', async () => {
  const scene = new Scene('t/a=2 t/b other k/');
  fs.linkSync(scene.path('other'), scene.path('k/a'));
  fs.linkSync(scene.path('t/b'), scene.path('k/b'));
  const syncs = recordSyncs(scene);
  const backup = new Backup(scene.at('t'), scene.at('k'), scene.context(), undefined, () => {});
  expect([await backup.keep('a', 'copy'), await backup.keep('b', 'move')]).toEqual([true, true]);
  expect([syncs, scene.state]).toEqual([['k: k/a=2 k/b other t/a=2 t/b'], 'k/a=2 k/b other t/a=2']);
});

it.each([
  ['s/a', 't/new/a', false, 't'],
  ['s/a', 't/a', true, 't s'],
  ['x/b/k', 't/a', true, 't'],
  ['s/a', 'x/b/l', true, 's'],
  ['s/a', 'null', false, ''],
])('a dry run from %s to %s (move: %s) needs to write in "%s"', async (from, to, isMove, expected) => {
  const scene = new Scene('s/a t/a null>/dev/null x/b/k');
  const access = onBuiltin(vi.spyOn(fs, 'accessSync'));
  const item = { source: scene.at(from), target: scene.at(to), etag: '', sizeBytes: 1, modifiedMs: 1 };
  await new DryRun(signal).checkCopy(item, isMove);
  const paths = (): string =>
    scene.short(
      access.mock.calls
        .splice(0)
        .flatMap(([path, mode]) => (mode === fs.constants.W_OK ? path : []))
        .join(' '),
    );
  expect(paths()).toBe(expected);
  new DryRun(signal).remove(scene.path('s/a'));
  expect(paths()).toBe('s');
});

it('resolves the links above a directory that does not exist yet, and reports other failures', async () => {
  const scene = new Scene('d/ link>d loop>loop');
  expect(await realDirectory(scene.path('link/a/b'))).toBe(`${fs.realpathSync(scene.path('d'))}/a/b/`);
  await expect(realDirectory(scene.path('loop/a'))).rejects.toMatchObject({ code: 'ELOOP' });
});

it.runIf(process.platform === 'linux').each([
  [0xef53, 2 * MIB, true],
  [0x58465342, 64 * MIB, true],
  [0xef53, 2 * MIB - 1, false],
  [0xef53, 64 * MIB + 1, false],
  [0x6969, 2 * MIB, false],
])('on a file system of type %i, a file of %i bytes bypasses the page cache: %s', async (type, size, isWanted) => {
  const path = new Scene('f').path('f');
  const isSupported = await fs.promises.open(path, fs.constants.O_DIRECT).then(
    (file) => file.close().then(() => true),
    () => false,
  );
  onBuiltin(vi.spyOn(fs.promises, 'statfs')).mockResolvedValue({ type } as never);
  await using file = await fs.promises.open(path, 'w');
  const writer = new BlockWriter(file.fd);
  await writer.openDirect(path, size);
  expect(writer.isDirect).toBe(isWanted && isSupported);
  const aligned = new Uint8Array(new WebAssembly.Memory({ initial: 1 }).buffer).fill(97);
  await writer.write(aligned, 0);
  await writer.write(Buffer.from('end'), aligned.length);
  expect(writer.isDirect).toBe(isWanted && isSupported);
  await writer.close();
  expect(fs.readFileSync(path, 'utf8')).toBe(`${'a'.repeat(aligned.length)}end`);
});

it('does not publish a second spelling on a case-insensitive volume', async () => {
  const scene = new Scene('one ONE two TWO');
  const publishAs = (from: string, to: string): Promise<void> =>
    publish(scene.path(from), { kind: 'file', path: scene.path(to), present: undefined }, {});
  await publishAs('one', 'Name');
  await expect(publishAs('two', 'name')).rejects.toThrow('ignores letter case');
});

/** Node.js offers a pipe as `process.stdin`, and the other kinds only as a descriptor. */
function stubInput(kind: 'pipe' | 'block device' | 'directory'): void {
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from('piped')]) as never);
  onTestFinished(() => stdin.mockRestore());
  const { fstatSync } = fs;
  const stats = { isBlockDevice: () => kind === 'block device', isDirectory: () => kind === 'directory' };
  onBuiltin(vi.spyOn(fs, 'fstatSync')).mockImplementation((fd, options) =>
    fd === 0 ? (stats as never) : fstatSync(fd, options),
  );
  onBuiltin(vi.spyOn(fs, 'createReadStream')).mockReturnValue(Readable.from([Buffer.from('opened')]) as never);
}

it.each([
  ['pipe', 'f', 'f=piped'],
  ['pipe', 'x/b/k', 'x/b/k=piped'],
  ['block device', 'f', 'f=opened'],
  ['directory', 'f', 'f=opened'],
] as const)('stores standard input that is a %s as %s', async (kind, target, expected) => {
  const scene = new Scene();
  stubInput(kind);
  const sizeBytes = await copyFromInput(scene.at(target), { headers: {} }, scene.context());
  expect([scene.state, sizeBytes]).toEqual([expected, expected.split('=')[1]!.length]);
});

it('passes standard input on, whatever range was chosen', async () => {
  const chunks: string[] = [];
  stubInput('pipe');
  const write = (chunk: Uint8Array): Promise<void> => Promise.resolve(void chunks.push(String(chunk)));
  await copyToStream(undefined, { tail: 1 }, write, new Scene().context());
  expect(chunks).toEqual(['piped']);
});

it('opens a device once, closes it, and does not start again after output', async () => {
  const scene = new Scene(`null>/dev/null f=${'a'.repeat(MIB)}`);
  const [events, open] = [[] as string[], vi.spyOn(StreamSink, 'open')];
  onTestFinished(() => open.mockRestore());
  const record = (event: string) => (): Promise<void> => Promise.resolve(void events.push(event));
  open.mockImplementation(() => record('open')().then(() => new StreamSink(record('write'), record('close'))));
  stubInput('pipe');
  await copyFromInput(scene.at('null'), { headers: {} }, scene.context());
  expect(events.splice(0)).toEqual(['open', 'write', 'close']);
  const changing = copy(scene.at('f'), scene.at('null'), scene.context(), { onBytes: () => scene.add('f=2') });
  await expect(changing).rejects.toThrow('changed');
  expect([events[0], events.filter((event) => event !== 'write')]).toEqual(['open', ['open', 'close']]);
});
