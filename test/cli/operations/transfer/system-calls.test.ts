/** What transfers ask of the operating system: syncs, permissions, direct I/O and standard input. */
import fs from 'node:fs';
import { Readable } from 'node:stream';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Backup } from '../../../../src/cli/operations/mirror/backup.js';
import { copyFromInput, copyToStream, DryRun } from '../../../../src/cli/operations/transfer/index.js';
import { realDirectory } from '../../../../src/cli/operations/transfer/real-path.js';
import { BlockWriter } from '../../../../src/cli/operations/transfer/sink/block-writer.js';
import { publish } from '../../../../src/cli/operations/transfer/sink/local-file.js';
import { TargetTree } from '../../../../src/cli/operations/transfer/sink/target-tree.js';
import { FileSource, stateOf } from '../../../../src/cli/operations/transfer/source/file-source.js';
import { StreamSink } from '../../../../src/cli/operations/transfer/sink/stream-sink.js';
import { onBuiltin } from '../../../support/doubles/builtin-spy.js';
import { copy } from '../../../support/clients/copy.js';
import { applyFileAttributes } from './scene-copies.js';
import { matching, Scene } from './scene.js';

const MIB = 2 ** 20;
const { signal } = new AbortController();

type Binding = Record<'fdatasync' | 'lchown' | 'link' | 'rename' | 'writeBuffer', (...args: unknown[]) => unknown>;

/**
 * Spies on the native binding, so it sees the sync, callback and promise forms of a call, even through a function that
 * a module took from `node:fs` when it was loaded.
 */
function spyOnCall(name: keyof Binding, before: (...args: unknown[]) => unknown): void {
  const binding = (process as unknown as { binding(name: 'fs'): Binding }).binding('fs');
  const real = binding[name];
  binding[name] = (...args) => (before(...args), real(...args));
  onTestFinished(() => void (binding[name] = real));
}

const failure = (code: string): Error => Object.assign(new Error(code), { code });

it.each([
  ['a small object', 1, {}, false, 'sync rename'],
  ['a large object', 200_000, {}, false, 'sync rename'],
  ['an object in ranges', 200_000, { partSizeBytes: 150_000, partParallel: 1 }, false, /^(sync ){2,3}rename$/],
  ['an object whose temporary file is removed', 200_000, {}, true, 'sync sync rename'],
])(
  'a download is synced to disk before it is renamed to its final name: %s',
  async (_, size, context, isRemoved, expected) => {
    const [scene, calls] = [new Scene(`x/b/k=${'a'.repeat(size)}`), [] as string[]];
    spyOnCall('fdatasync', () => calls.push('sync'));
    spyOnCall('rename', () => calls.push('rename'));
    const onBytes = (): void => {
      for (const name of isRemoved ? fs.readdirSync(scene.root) : []) fs.rmSync(scene.path(name));
    };
    const evidence = await copy(scene.at('x/b/k'), scene.at('g'), scene.context(context), { onBytes });
    expect(calls.join(' ')).toMatch(matching(expected));
    expect(evidence?.targetState).toBe(stateOf(fs.statSync(scene.path('g'), { bigint: true })));
  },
);

it('a download runs one background sync at a time, and reports a failed one in its final sync', async () => {
  const ends: ((error: Error | null) => void)[] = [];
  onBuiltin(vi.spyOn(fs, 'fdatasync')).mockImplementation((_, done) => void ends.push(done));
  const writer = new BlockWriter(-1);
  for (const error of [null, failure('EIO')]) {
    writer.writeBack();
    writer.writeBack();
    expect(ends).toHaveLength(1);
    ends.pop()!(error);
    await setImmediate();
  }
  await expect(Promise.race([writer.sync(), setImmediate()])).rejects.toThrow('EIO');
});

it('a transfer keeps a download private until it is complete, and then gives it the default mode', async () => {
  const scene = new Scene(`x/b/k=${'a'.repeat(200_000)} reference`);
  const modeOf = (name: string): number => fs.statSync(scene.path(name)).mode & 0o777;
  const modes = new Set<number>();
  const onBytes = (): void => fs.readdirSync(scene.path('d')).forEach((name) => modes.add(modeOf(`d/${name}`)));
  await copy(scene.at('x/b/k'), scene.at('d/g'), scene.context(), { onBytes });
  expect([...modes, modeOf('d/g')]).toEqual([0o600, modeOf('reference')]);
});

it("a transfer replaces an existing file with a new inode that has the old file's mode", async () => {
  const scene = new Scene('f=2 g');
  fs.chmodSync(scene.path('g'), 0o751);
  fs.linkSync(scene.path('g'), scene.path('link'));
  await copy(scene.at('f'), scene.at('g'), scene.context());
  expect([scene.state, fs.statSync(scene.path('g')).mode & 0o777]).toEqual(['f=2 g=2 link', 0o751]);
});

it.each([
  [undefined, 'g', 'copied', 'f=2 g=2 old'],
  ['EPERM', 'g', 'copied', 'f=2 g=2 old'],
  ['EPERM', 'old', 'skipped', 'f=2 old'],
  ['EEXIST', 'g', 'skipped', 'f=2 old'],
])(
  '--no-overwrite creates a missing file and skips an existing one, even without hard links: link() error %s, target %s',
  async (code, target, expected, state) => {
    const scene = new Scene('f=2 old');
    if (code !== undefined)
      spyOnCall('link', () => {
        throw failure(code);
      });
    const evidence = await copy(scene.at('f'), scene.at(target), scene.context(), { keepsExisting: true });
    expect([evidence ? 'copied' : 'skipped', scene.state]).toEqual([expected, state]);
  },
);

it('a transfer restores the other attributes of a file if its owner may not be changed', async () => {
  const path = new Scene('f').path('f');
  let code = 'EPERM';
  spyOnCall('lchown', () => {
    throw failure(code);
  });
  expect(await applyFileAttributes(path, `gid:1234/uid:1234/mode:${0o106_774}`)).toEqual(['group', 'owner']);
  // The set-ID bits and the group's permissions were meant for the owner and group that could not be restored.
  expect(fs.statSync(path).mode).toBe(0o100_744);
  code = 'EIO';
  await expect(applyFileAttributes(path, 'gid:1234/uid:1234')).rejects.toThrow('EIO');
});

it.each([
  ['EXDEV', 'k/a'],
  ['EIO', 't/a'],
])(
  'moving a file to the backup directory copies it with its modification time after EXDEV, and leaves it in place after another rename error: %s',
  async (code, expected) => {
    const scene = new Scene('t/a');
    fs.utimesSync(scene.path('t/a'), 5, 5);
    onBuiltin(vi.spyOn(fs.promises, 'rename')).mockRejectedValueOnce(failure(code));
    const backup = new Backup(scene.at('t'), scene.at('k'), scene.context(), undefined, () => {});
    await backup.keep('a', 'move').catch(() => {});
    expect([scene.state, fs.statSync(scene.path(expected)).mtimeMs]).toEqual([expected, 5000]);
  },
);

it('a transfer to a named pipe waits for a reader until it is interrupted, but ENXIO from any other file fails at once', async () => {
  const [scene, stop] = [new Scene('f'), new AbortController()];
  scene.pipe('pipe');
  const open = onBuiltin(vi.spyOn(fs.promises, 'open')).mockRejectedValue(failure('ENXIO'));
  await expect(StreamSink.open(scene.path('f'), signal)).rejects.toThrow('ENXIO');
  const waiting = StreamSink.open(scene.path('pipe'), stop.signal);
  await vi.waitUntil(() => open.mock.calls.length > 1, { interval: 1 });
  await setTimeout(10);
  stop.abort();
  await expect(waiting).rejects.toThrow('aborted');
  expect(open.mock.calls.length).toBeLessThan(5);
  open.mockRejectedValue(failure('EACCES'));
  await expect(StreamSink.open(scene.path('pipe'), signal)).rejects.toThrow('EACCES');
  await expect(StreamSink.open(scene.path('pipe'), stop.signal)).rejects.toThrow('aborted');
});

it('a transfer writes to its own standard error without opening it again', async () => {
  const write = vi
    .spyOn(process.stderr, 'write')
    .mockImplementation((_, done) => ((done as unknown as () => void)(), true));
  onTestFinished(() => write.mockRestore());
  const open = onBuiltin(vi.spyOn(fs.promises, 'open')).mockRejectedValue(failure('EACCES'));
  await (await StreamSink.open('/dev/fd/2', signal)).store(Buffer.from('text'));
  expect([String(write.mock.calls[0]?.[0]), open.mock.calls]).toEqual(['text', []]);
});

it('a file source refuses a directory, and is read again before the commit only if its timestamp is too recent to trust or has changed', async () => {
  const scene = new Scene('f');
  await expect(FileSource.open(scene.root)).rejects.toThrow('not a regular file');
  const now = vi.spyOn(Date, 'now');
  onTestFinished(() => now.mockRestore());
  async function isReadAgain(ageMs: number, change?: () => void): Promise<boolean> {
    now.mockReturnValue(fs.statSync(scene.path('f')).ctimeMs + ageMs);
    const source = await FileSource.open(scene.path('f'));
    change?.();
    const outcome = await source.confirm([{ first: 0, last: 0, name: 'md5', hex: 'other' }]).catch(String);
    await source.close();
    return outcome !== undefined;
  }
  const touch = (): void => fs.utimesSync(scene.path('f'), 1, 1);
  expect([await isReadAgain(0), await isReadAgain(3000), await isReadAgain(3000, touch)]).toEqual([true, false, true]);
});

/** Records each directory that is synced, with the files that exist at that moment. */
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
])(
  "a move syncs the target's directory before it removes the source, and a copy does not sync it: %s, move: %s",
  async (from, isMove, expected) => {
    const scene = new Scene('f x/b/k');
    const syncs = recordSyncs(scene);
    await copy(scene.at(from), scene.at('d/g'), scene.context(), { isMove });
    expect(syncs).toEqual(expected);
  },
);

it('the backup of a file that will be overwritten is synced to disk, and does not change an earlier backup or its hard links', async () => {
  const scene = new Scene('t/a=2 t/b other k/');
  fs.linkSync(scene.path('other'), scene.path('k/a'));
  fs.linkSync(scene.path('t/b'), scene.path('k/b'));
  const syncs = recordSyncs(scene);
  const backup = new Backup(scene.at('t'), scene.at('k'), scene.context(), undefined, () => {});
  expect([await backup.keep('a', 'copy'), await backup.keep('b', 'move')]).toEqual([true, true]);
  const undated = (text: string): string => text.replace(/~\S*~/g, '~');
  expect([syncs.map(undated), undated(scene.state)]).toEqual([
    ['k: k/a.~=2 k/a k/b other t/a=2 t/b'],
    'k/a.~=2 k/a k/b.~ k/b other t/a=2',
  ]);
});

it.each([
  ['s/a', 't/new/a', false, 't'],
  ['s/a', 't/a', true, 't s'],
  ['x/b/k', 't/a', true, 't'],
  ['s/a', 'x/b/l', true, 's'],
  ['s/a', 'pipe', false, ''],
])(
  'a dry run checks write permission on the local directories that the real run would change: %s to %s, move: %s',
  async (from, to, isMove, expected) => {
    const scene = new Scene('s/a t/a x/b/k');
    scene.pipe('pipe');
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
    new DryRun(signal).remove(scene.at('s/a'));
    expect(paths()).toBe('s');
  },
);

it('the real path of a directory that does not exist yet resolves the links above it, and a link loop is an error', async () => {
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
])(
  'a download uses direct I/O only on ext4 or XFS and for files of 2 to 64 MiB: file system type %i, %i bytes',
  async (type, size, isWanted) => {
    const path = new Scene('f').path('f');
    const isSupported = await fs.promises.open(path, fs.constants.O_DIRECT).then(
      (file) => file.close().then(() => true),
      () => false,
    );
    onBuiltin(vi.spyOn(fs, 'statfsSync')).mockReturnValue({ type } as never);
    await using file = await fs.promises.open(path, 'w');
    const writer = new BlockWriter(file.fd);
    await writer.openDirect(path, size);
    expect(writer.isDirect).toBe(isWanted && isSupported);
    const aligned = new Uint8Array(new WebAssembly.Memory({ initial: 1, maximum: 1, shared: true }).buffer).fill(97);
    const direct: boolean[] = [];
    let code: string | undefined;
    spyOnCall('writeBuffer', (fd) => {
      direct.push(fd !== file.fd);
      if (fd !== file.fd && code !== undefined) throw failure(code);
    });
    await writer.write(aligned, 0);
    await writer.write(aligned, 1);
    await writer.write(Buffer.from('end'), aligned.length);
    expect(direct.splice(0)).toEqual([isWanted && isSupported, false, false]);
    if (writer.isDirect) {
      code = 'ENOSPC';
      await expect(writer.write(aligned, 0)).rejects.toThrow(code);
      code = 'EINVAL';
      for (let count = 0; count < 2; count++) await writer.write(aligned, 0);
      expect([direct, writer.isDirect]).toEqual([[true, true, false, false], false]);
    }
    await writer.close();
    expect(fs.readFileSync(path, 'utf8')).toBe(`${'a'.repeat(aligned.length)}end`);
  },
);

it.each([
  [{}, 1],
  [{ partSizeBytes: 150_000 }, 0],
])(
  'a download tries direct I/O only if it is a single request, and always closes its writer: %j',
  async (context, count) => {
    const scene = new Scene(`x/b/k=${'a'.repeat(200_000)}`);
    const spies = [vi.spyOn(BlockWriter.prototype, 'openDirect'), vi.spyOn(BlockWriter.prototype, 'close')];
    onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
    await copy(scene.at('x/b/k'), scene.at('g'), scene.context(context));
    expect(spies.map(({ mock }) => mock.calls.length)).toEqual([count, 1]);
  },
);

it('on a case-insensitive volume, a download is not renamed to a name that differs only in letter case from one just written', async () => {
  const scene = new Scene('one ONE two TWO');
  const publishAs = (from: string, to: string): Promise<void> => publish(scene.path(from), scene.path(to));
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
] as const)(
  'standard input is stored completely, whether it is a pipe or can be read only through its descriptor: %s to %s',
  async (kind, target, expected) => {
    const scene = new Scene();
    stubInput(kind);
    const sizeBytes = await copyFromInput(scene.at(target), { headers: {} }, scene.context());
    expect([scene.state, sizeBytes]).toEqual([expected, expected.split('=')[1]!.length]);
  },
);

it('cat prints all of standard input even with --tail', async () => {
  const chunks: string[] = [];
  stubInput('pipe');
  const write = (chunk: Uint8Array): Promise<void> => Promise.resolve(void chunks.push(String(chunk)));
  await copyToStream(undefined, { tail: 1 }, write, new Scene().context());
  expect(chunks).toEqual(['piped']);
});

it('a transfer to a named pipe opens and closes it once, and fails instead of starting again if the source changes after bytes were written', async () => {
  const scene = new Scene(`f=${'a'.repeat(MIB)}`);
  scene.pipe('pipe');
  const [events, open] = [[] as string[], vi.spyOn(StreamSink, 'open')];
  onTestFinished(() => open.mockRestore());
  const record = (event: string) => (): Promise<void> => Promise.resolve(void events.push(event));
  open.mockImplementation(() => record('open')().then(() => new StreamSink(record('write'), record('close'))));
  stubInput('pipe');
  await copyFromInput(scene.at('pipe'), { headers: {} }, scene.context());
  expect(events.splice(0)).toEqual(['open', 'write', 'close']);
  const changing = copy(scene.at('f'), scene.at('pipe'), scene.context(), { onBytes: () => scene.add('f=2') });
  await expect(changing).rejects.toThrow('changed');
  expect([events[0], events.filter((event) => event !== 'write')]).toEqual(['open', ['open', 'close']]);
});

it('a download refuses to replace an existing file whose name differs only in letter case', async () => {
  // Imitates a case-insensitive volume: a lookup finds every spelling, but the directory listing shows only one.
  const scene = new Scene('Report report REPORT');
  await new TargetTree(scene.root).prepare('report');
  onBuiltin(vi.spyOn(fs, 'readdirSync')).mockReturnValueOnce(['Report'] as never);
  await expect(new TargetTree(scene.root).prepare('report')).rejects.toThrow('another spelling');
});
