/** An error that a mirror does not expect is a failure, and is never taken for a missing or an equal entry. */
import fs from 'node:fs';
import { describe, expect, it, vi } from 'vitest';

import { mirrorBuckets } from '../../../../src/cli/operations/mirror/buckets.js';
import { copyIdOf } from '../../../../src/cli/operations/mirror/histories.js';
import { runMirror } from '../../../../src/cli/operations/mirror/index.js';
import { BARE } from '../../../../src/cli/operations/mirror/listing.js';
import { MirrorFilter } from '../../../../src/cli/operations/mirror/options.js';
import { OtherFileSystem } from '../../../../src/cli/operations/transfer/walk.js';
import type { VersionEntry } from '../../../../src/shared/client/index.js';
import { onBuiltin } from '../../../support/doubles/builtin-spy.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { matching, Scene } from '../transfer/scene.js';
import { BOTH, listenerOf, mirror, optionsOf, OVERWRITE } from './scene-runs.js';

const COPY = { metadata: {}, isPreserving: false, isMove: false, itemParallel: 1 };
const errno = (code: string): Error => Object.assign(new Error(code), { code });

/** Makes one function of `node:fs` fail for one path of the scene. */
function failing(scene: Scene, call: 'lstat' | 'stat', name: string): void {
  const original = fs.promises[call] as (...all: unknown[]) => Promise<never>;
  onBuiltin(vi.spyOn(fs.promises, call)).mockImplementation((path, ...rest) =>
    String(path).replace(/\/$/, '') === scene.path(name) ? Promise.reject(errno('EIO')) : original(path, ...rest),
  );
}

describe('a backup', () => {
  it('fails if HEAD of the target object is denied, and mirror then does not overwrite that object', async () => {
    const scene = new Scene('s/a=22 x/b/a x/k/z');
    vi.spyOn(scene.x, 'head').mockRejectedValue(s3Error(403, 'Denied'));
    expect([await mirror(scene, 's x/b', { ...OVERWRITE, backup: 'x/k' }), scene.x.contents]).toEqual([
      expect.stringMatching(/^!x\/b\/a\(.*is unchanged, because its backup/),
      ['b/a=1', 'k/z=1'],
    ]);
  });

  it.each([
    ['EXDEV', '-t/old', 'k/old s/a t/a'],
    ['EIO', /^!t\/old\(.*is unchanged.*EIO/, 's/a t/a t/old'],
  ])(
    'falls back from a rename to a copy only if the backup directory is on another file system: %s',
    async (code, events, state) => {
      const scene = new Scene('s/a t/a t/old');
      onBuiltin(vi.spyOn(fs.promises, 'rename')).mockRejectedValueOnce(errno(code));
      expect([await mirror(scene, 's t', { ...BOTH, backup: 'k' }), scene.state]).toEqual([
        expect.stringMatching(matching(events)),
        state,
      ]);
    },
  );

  it("of a file also moves the file's entry in .mts-metadata to the backup directory", async () => {
    const scene = new Scene('s/a t/a t/old t/.mts-metadata/old={"version":1,"headers":{},"tags":{"a":"b"}}');
    await mirror(scene, 's t', { ...BOTH, backup: 'k' });
    expect(scene.state).toMatch(/^k\/.mts-metadata\/old=.*"a":"b".* k\/old s\/a t\/a$/s);
  });
});

describe('nothing is removed', () => {
  it('if the source cannot be examined', async () => {
    const scene = new Scene('s/a x/b/z');
    failing(scene, 'stat', 's');
    expect([await mirror(scene, 's x/b', BOTH), scene.x.contents]).toEqual([expect.stringMatching(/EIO/), ['b/z=1']]);
  });

  it('if checking the source for an entry that only the target lists fails', async () => {
    const scene = new Scene('s/a x/b/a x/b/z');
    failing(scene, 'lstat', 's/z');
    expect(await mirror(scene, 's x/b', BOTH)).toMatch(/^!x\/b\(.*`z` could not be listed.* \?s\/z$/);
  });

  it('if the source had no objects at the time of --rewind', async () => {
    const scene = new Scene('t/a');
    Object.assign(scene.x, { versioningState: () => Promise.resolve({ status: 'Enabled' }) });
    expect(await mirror(scene, 'x/b t', { ...BOTH, rewindMs: 1 })).toMatch(/^!t\(.*had no matching objects at/);
  });
});

describe('a symbolic link', () => {
  it('that the run skips does not cause the removal of its earlier copy from the target', async () => {
    expect(await mirror(new Scene('s/a s/l>none x/b/a x/b/l.rclonelink=none'), 's x/b', BOTH)).toBe('?s/l');
  });

  it('is compared by its destination with --links, and removed once the source lacks it', async () => {
    const scene = new Scene('s/l>ab s/m>cd x/b/l.rclonelink=ab x/b/m.rclonelink=ef x/b/n.rclonelink');
    const [source, listener] = [{ ...scene.at('s'), keepsLinks: true }, listenerOf(scene)];
    await runMirror(
      { source, target: scene.at('x/b'), options: optionsOf(scene, BOTH), context: scene.context() },
      listener,
    );
    expect(listener.take()).toBe('+x/b/m.rclonelink -x/b/n.rclonelink');
  });

  it('in the target is not followed by --preserve, so the file that it points to keeps its mode', async () => {
    const scene = new Scene('s/l t/l>real t/real');
    fs.chmodSync(scene.path('s/l'), 0o700);
    const { mode } = fs.statSync(scene.path('t/real'));
    expect(await mirror(scene, 's t', { ...OVERWRITE, transfer: { ...COPY, isPreserving: true } })).toBe('');
    expect(fs.statSync(scene.path('t/real')).mode).toBe(mode);
  });

  it('in the target that cannot be resolved is not written through', async () => {
    const scene = new Scene(`s/l t/l>${'n'.repeat(300)}`);
    expect(await mirror(scene, 's t', OVERWRITE)).toMatch(/^!t\/l\(/);
  });
});

it('mirror reports a failure for a name whose target time cannot be read for --update', async () => {
  const scene = new Scene('s/a=22 x/b/a');
  vi.spyOn(scene.x, 'head').mockRejectedValue(s3Error(403, 'Denied'));
  expect(await mirror(scene, 's x/b', { ...OVERWRITE, transfer: { ...COPY, keepsNewer: true } })).toBe(
    '!x/b/a(Denied)',
  );
});

it('mirror starts no more copies after a failure that affects all of them', async () => {
  const scene = new Scene(Array.from({ length: 10_100 }, (_, index) => `x/b/${index}`).join(' '));
  const put = vi.spyOn(scene.y, 'put').mockRejectedValue(s3Error(507, 'XMinioStorageFull'));
  await mirror(scene, 'x/b y/b');
  expect(put.mock.calls.length).toBeLessThan(10_100);
});

it('mirror creates no bucket if those of the target cannot be listed', async () => {
  const scene = new Scene('x/new/a');
  vi.spyOn(scene.y, 'listBuckets').mockRejectedValue(s3Error(403, 'Denied'));
  const buckets = mirrorBuckets(scene.x.at(''), scene.y.at(''), optionsOf(scene, {}), '');
  await expect(buckets.next()).rejects.toMatchObject({ side: 'target' });
  expect([...scene.y.buckets]).toEqual(['b']);
});

it('mirror excludes a mount point in the target from removal, and excludes a folder object that the source lacks only when it rolls a bucket back with --rewind', () => {
  const scene = new Scene();
  const excludedBy = (isRollback: boolean, obstacle?: Error): string =>
    new MirrorFilter({
      source: scene.at('x/b'),
      target: scene.at('x/b'),
      options: optionsOf(scene, { isRollback }),
    }).excludedBy({ source: undefined, target: { ...BARE, name: 'd/', ...(obstacle && { obstacle }) } });
  expect([excludedBy(false), excludedBy(true), excludedBy(false, new OtherFileSystem('mounted'))]).toEqual([
    'nothing',
    'filter',
    'filter',
  ]);
});

it('mirror --versions derives a stable UUID, different for each key, from a version ID of Amazon S3', () => {
  const idOf = (name: string): string =>
    copyIdOf({ versionId: '3HL4kqtJlcpXroDTDmJ' } as VersionEntry, { name, originals: [], copies: [] });
  expect([idOf('a'), idOf('a') === idOf('a'), idOf('a') === idOf('b')]).toEqual([
    expect.stringMatching(/^[\da-f-]{36}$/),
    true,
    false,
  ]);
});

it('mirror does not overwrite a file that it cannot examine', async () => {
  const scene = new Scene('s/a=22 t/a');
  const { lstat, lstatSync } = fs;
  const isUnreadable = (path: unknown): boolean => path === scene.path('t/a');
  onBuiltin(vi.spyOn(fs, 'lstatSync')).mockImplementation((path, options) => {
    if (isUnreadable(path)) throw errno('EIO');
    return lstatSync(path, options);
  });
  onBuiltin(vi.spyOn(fs, 'lstat')).mockImplementation(((
    path: string,
    options: object,
    done: (error: unknown) => void,
  ) => (isUnreadable(path) ? done(errno('EIO')) : lstat(path, options, done))) as typeof fs.lstat);
  expect([await mirror(scene, 's t', OVERWRITE), scene.state]).toEqual(['!t/a(EIO)', 's/a=22 t/a']);
});

it('mirror stops as if interrupted if a request rejects with a value that is not an Error', async () => {
  const scene = new Scene('x/b/a y/b/a');
  vi.spyOn(scene.x, 'head').mockRejectedValue({ message: 'stopped' });
  expect(await mirror(scene, 'x/b y/b', { ...OVERWRITE, transfer: { ...COPY, isPreserving: true } })).toBe('(stopped)');
});
