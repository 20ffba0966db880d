/**
 * The names that a mirror does not make equal, and the effect on its removals and backups. An "extra" is an entry of
 * the target that the source lacks.
 */
import {
  chmodSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { NameList } from '../../../../src/cli/operations/filter/name-list.js';
import { MirrorFilter } from '../../../../src/cli/operations/mirror/options.js';
import { DryRun } from '../../../../src/cli/operations/transfer/dry-run.js';
import { CopyRun } from '../../../../src/cli/operations/transfer/index.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { LinkTrail } from '../../../../src/cli/operations/transfer/walk.js';
import { responseBody, s3Error } from '../../../support/doubles/memory-s3.js';
import { Scene } from '../transfer/scene.js';
import { BOTH, mirror, OVERWRITE, REMOVE, signal, type Options } from './scene-runs.js';

const COPY = { metadata: {}, isPreserving: false, isMove: false, itemParallel: 1 };
const UPDATE = { ...OVERWRITE, transfer: { ...COPY, keepsNewer: true } };

/** Runs `change` between the decisions and the first copy. */
function beforeCopies(scene: Scene, change: () => unknown): void {
  const { put, get } = scene.x;
  const once = vi.fn().mockImplementationOnce(change);
  vi.spyOn(scene.x, 'put').mockImplementation((...call) => (once(), put(...call)));
  vi.spyOn(scene.x, 'get').mockImplementation((...call) => (once(), get(...call)));
}

it('mirror removes a target entry that the source lacks although a skipped source file has the same content', async () => {
  const scene = new Scene('s/new=ab t/new t/old=ab');
  expect(await mirror(scene, 's t', { ...REMOVE, isKeepingExisting: true })).toBe('-t/old');
});

describe('a file that vanishes before its copy', () => {
  it.each([
    ['s/a s/tmp/b x/b/stale=22', 's x/b', (scene: Scene) => rmSync(scene.path('s/tmp'), { recursive: true })],
    ['s/a s/tmp/b x/b/stale', 's x/b', (scene: Scene) => rmSync(scene.path('s/tmp/b'))],
    ['x/b/a x/b/tmp y/b/stale=22', 'x/b y/b', (scene: Scene) => scene.x.objects.delete('b/tmp')],
  ])('is not a failure, and does not prevent removals from the target (%s)', async (entries, route, vanish) => {
    const [scene, totals] = [new Scene(entries), new TransferTotals()];
    beforeCopies(scene, () => vanish(scene));
    expect(await mirror(scene, route, BOTH, totals)).toMatch(/^[^!]*-.\/b\/stale$/);
    expect(totals).toMatchObject({ itemCount: 1, doneCount: 1, skippedCount: 1, failedCount: 0, removedCount: 1 });
  });

  it('is a failure if the whole source is gone', async () => {
    const scene = new Scene('s/a s/b');
    beforeCopies(scene, () => rmSync(scene.path('s'), { recursive: true }));
    expect(await mirror(scene, 's x/b')).toMatch(/^!x\/b\/b\(ENOENT/);
  });
});

describe('--ignore-errors', () => {
  const IGNORING = { ...BOTH, isIgnoringErrors: true, followsLinks: true };

  it('still removes extra entries after a failed copy, except below the failed name, and counts only real removals for --max-delete', async () => {
    const scene = new Scene('s/a s/b x/b/a/old x/b/a.rclonelink x/b/ab x/b/b');
    vi.spyOn(scene.x, 'put').mockRejectedValue(s3Error(403, 'Denied'));
    expect(await mirror(scene, 's x/b', BOTH)).toMatch(/^!x\/b\(The entries that the source lacks are kept[^-]*$/);
    expect(await mirror(scene, 's x/b', { ...IGNORING, deleteMax: 1 })).toBe('!x/b/a(Denied) +x/b/a -x/b/ab');
  });

  it('removes nothing below an unreadable directory or a broken link', async () => {
    const scene = new Scene('s/a s/d/ s/m>none x/b/a x/b/d/old x/b/m/old x/b/z');
    const enter = vi.spyOn(LinkTrail.prototype, 'enter').mockRejectedValue(new Error('EIO'));
    onTestFinished(() => enter.mockRestore());
    expect(await mirror(scene, 's x/b', IGNORING)).toBe('-x/b/z ?s/d/ ?s/m');
  });

  it('still removes entries that the source lacks after a copy has failed because the target is full', async () => {
    const scene = new Scene('s/a x/b/z');
    vi.spyOn(scene.x, 'put').mockRejectedValue(s3Error(507, 'XMinioStorageFull'));
    expect(await mirror(scene, 's x/b', { ...IGNORING, isSkippingErrors: true })).toContain('-x/b/z');
  });
});

describe('filters and removals', () => {
  const SMALL = { ...BOTH, sizes: { min: 0, max: 1 } };

  it.each<[string, string, Options, string]>([
    ['s/d t/d/a t/e/f/g', 's t', SMALL, '+t/d -t/d/ -t/d/a -t/e/ -t/e/f/ -t/e/f/g'],
    ['s/a x/b/a x/b/d/ x/b/d/e/ x/b/d/large=22 x/b/d/small', 's x/b', SMALL, '-x/b/d/e/ -x/b/d/small'],
  ])(
    '--remove with a size limit keeps a target directory only if it holds a file that the limit excludes: %s',
    async (entries, route, own, events) => {
      expect(await mirror(new Scene(entries), route, own)).toBe(events);
    },
  );

  it('if a copy needs a removal first, the other extra entries are removed only if that copy succeeds', async () => {
    const cleared = new Scene('s/d t/d/a t/z');
    expect(await mirror(cleared, 's t', BOTH)).toBe('+t/d -t/d/ -t/d/a -t/z');
    expect(await mirror(new Scene('s/d/a t/d'), 's t', BOTH)).toBe('+t/d/a -t/d');
    const blocked = new Scene('s/d t/d/a.log t/z');
    expect(await mirror(blocked, 's t', { ...BOTH, exclude: ['*.log'] })).toMatch(
      /^!t\(The entries that the source lacks are kept.* !t\/d\(/,
    );
  });

  it('keeps and reports a nested name that an --exclude for the top level would protect in other tools, and does not count it for --max-delete', async () => {
    const scene = new Scene('s/a t/a t/top.db t/d/top.db t/d/x.log t/stop.db');
    expect(await mirror(scene, 's t', { ...REMOVE, exclude: ['top.db', '*.log'], deleteMax: 1 })).toMatch(
      /^!t\/d\/top.db\(.*--exclude 'top.db' matches only at the top.*\) -t\/stop.db$/,
    );
  });

  it.each([
    ['etc/', ['etc/'], false],
    ['var/ empty/', ['var/'], true],
    ['etc/ etc/a var/ var/log/ var/log/b', [], true],
  ])(
    '--files-from reports a listed, non-empty directory if none of its contents are listed: "%s"',
    async (names, unmatched, hasMatch) => {
      const rules = new NameList();
      for (const name of names.split(' ')) rules.add(name);
      await mirror(new Scene('s/etc/a s/etc/other s/var/log/b s/empty/'), 's t', { rules });
      expect([rules.unmatched(), rules.hasMatch]).toEqual([unmatched, hasMatch]);
    },
  );
});

describe('a target entry that another client creates after the listing', () => {
  it.each<[string, string, Options, RegExp, string]>([
    ['s x/b', 'x/b/b=late', {}, /^[^~!]*$/, 'x/b/b=late'],
    ['s x/b', 'x/b/b=late', { isKeepingExisting: true }, /^[^~!]*$/, 'x/b/b=late'],
    ['s x/b', 'x/b/b=late', UPDATE, /^[^~!]*$/, 'x/b/b=late'],
    ['s x/b', 'x/b/b', {}, /^[^~!]*$/, 'x/b/a x/b/b'],
    ['s x/b', 'x/b/b=late', OVERWRITE, /^[^~!]*$/, 'x/b/a x/b/b x/c'],
    ['x/c t', 't/b=late', {}, /^[^~!]*$/, 't/b=late'],
  ])(
    'is replaced only with --overwrite: mirror %s, new entry %s, options %j',
    async (route, late, options, events, state) => {
      const scene = new Scene('s/a s/b x/c/a x/c/b');
      beforeCopies(scene, () => scene.add(late));
      expect([await mirror(scene, route, options), scene.state]).toEqual([
        expect.stringMatching(events),
        expect.stringContaining(state),
      ]);
    },
  );

  it('is not replaced with a link by cp --no-overwrite', async () => {
    const scene = new Scene('x/b/l.rclonelink=elsewhere t/');
    const target = { ...scene.at('t/'), keepsLinks: true };
    const listener = { onStart: () => scene.add('t/l=late'), onFailed: () => expect.unreachable() };
    const run = new CopyRun([scene.at('x/b/')], target, { isRecursive: true, signal });
    await run.run({ ...COPY, keepsExisting: true }, scene.context(), listener, new TransferTotals());
    expect(readFileSync(scene.path('t/l'), 'utf8')).toBe('late');
  });

  it('cannot be guarded against on a server that refuses If-None-Match with 501, so mirror copies without that condition', async () => {
    const scene = new Scene('s/a s/b');
    const { put } = scene.x;
    const spy = vi
      .spyOn(scene.x, 'put')
      .mockImplementation((...call) =>
        call[3]?.headers?.['if-none-match'] ? Promise.reject(s3Error(501, 'No')) : put(...call),
      );
    expect([await mirror(scene, 's x/b'), spy.mock.calls.length]).toEqual(['+x/b/a +x/b/b', 3]);
  });
});

describe('--update', () => {
  const write = (scene: Scene, name: string, content: string, timeS: number): void => {
    scene.add(`${name}=${content}`);
    utimesSync(scene.path(name), timeS, timeS);
  };

  it.each(['t', 'x/b'])(
    'skips a file only if it is older than the file that was last copied, regardless of when that copy was made: target %s',
    async (target) => {
      const scene = new Scene();
      const events: string[] = [];
      for (const [content, timeS] of [
        ['a', 2],
        ['b', 3],
        ['c', 3],
        ['d', 1],
      ] as const) {
        write(scene, 's/f', content, timeS);
        events.push(await mirror(scene, `s ${target}`, UPDATE));
      }
      expect([events.map((each) => each[0]), scene.state]).toEqual([['+', '+', '+', undefined], `s/f=d ${target}/f=c`]);
    },
  );

  it('gives a download the time of its object', async () => {
    const scene = new Scene('x/b/f');
    await mirror(scene, 'x/b t', UPDATE);
    expect(statSync(scene.path('t/f')).mtimeMs).toBe(10_000);
  });

  it.each([
    [10_200, 10_700, ''],
    [10_700, 10_200, '+y/b/f'],
  ])(
    'skips a source object that is older than the target by less than a second, although HEAD reports whole seconds: %i ms and %i ms',
    async (fromMs, toMs, expected) => {
      const scene = new Scene();
      for (const [s3, timeMs] of [
        [scene.x, fromMs],
        [scene.y, toMs],
      ] as const) {
        const { head } = s3;
        s3.set('b/f', s3.name, { modifiedAt: new Date(timeMs) });
        vi.spyOn(s3, 'head').mockImplementation(async (...call) => ({
          ...(await head(...call)),
          modifiedAt: new Date(10_000),
        }));
      }
      expect(await mirror(scene, 'x/b y/b', UPDATE)).toBe(expected);
    },
  );

  it.each([
    [1, ''],
    [20, '+x/b/f'],
  ])(
    'replaces an object that has no stored file time only if the file is newer than its upload: file time %i s',
    async (timeS, expected) => {
      const scene = new Scene('x/b/f=cd');
      write(scene, 's/f', 'ab', timeS);
      expect(await mirror(scene, 's x/b', UPDATE)).toBe(expected);
    },
  );

  it('stores a new mode with --preserve, although the time is unchanged', async () => {
    const [scene, options] = [new Scene('s/f'), { ...UPDATE, transfer: { ...UPDATE.transfer, isPreserving: true } }];
    await mirror(scene, 's t', options);
    chmodSync(scene.path('s/f'), 0o600);
    await mirror(scene, 's t', options);
    expect(statSync(scene.path('t/f')).mode & 0o777).toBe(0o600);
  });
});

describe('a backup', () => {
  const named = (state: string): string[] =>
    state
      .replace(/\.~\d{8}T\d{6}Z-\w{8}~/g, '.~')
      .split(' ')
      .sort();

  it.each([
    ['t', 'k'],
    ['x/b', 'x/k'],
  ])(
    'gets a new name instead of replacing an earlier backup of the same file or object: target %s, backup directory %s',
    async (target, backup) => {
      const scene = new Scene(`s/a=2 s/z ${target}/a=first ${backup}/other`);
      await mirror(scene, `s ${target}`, { ...BOTH, backup });
      scene.add('s/a=3');
      await mirror(scene, `s ${target}`, { ...BOTH, backup });
      rmSync(scene.path('s/a'));
      await mirror(scene, `s ${target}`, { ...BOTH, backup });
      expect(named(scene.state).filter((each) => each.startsWith(`${backup}/a`))).toEqual(
        ['a.~=2', 'a.~=3', 'a=first'].map((each) => `${backup}/${each}`),
      );
    },
  );

  it('is not repeated by each retry of a copy that fails', async () => {
    const scene = new Scene('s/a=new x/b/a=old x/k/a=first');
    vi.spyOn(scene.x, 'put').mockRejectedValue(s3Error(403, 'Denied'));
    for (let count = 0; count < 3; count++) await mirror(scene, 's x/b', { ...OVERWRITE, backup: 'x/k' });
    expect(named(scene.state)).toEqual(['s/a=new', 'x/b/a=old', 'x/k/a.~=old', 'x/k/a=first']);
  });

  it('neither replaces a link in the backup directory nor writes through it', async () => {
    const scene = new Scene('s/a=2 t/a k/ out=kept');
    symlinkSync('../out', scene.path('k/a'));
    await mirror(scene, 's t', { ...OVERWRITE, backup: 'k' });
    expect([readlinkSync(scene.path('k/a')), named(scene.state)]).toEqual([
      '../out',
      expect.arrayContaining(['k/a.~', 'out=kept']),
    ]);
  });

  it('fails, and the target is not overwritten, if another run creates a backup with the same name meanwhile', async () => {
    const scene = new Scene('s/a=new x/b/a=old x/k/z');
    const { copy } = scene.x;
    vi.spyOn(scene.x, 'copy').mockImplementation((...call) => (scene.add('x/k/a=other'), copy(...call)));
    expect(await mirror(scene, 's x/b', { ...OVERWRITE, backup: 'x/k' })).toMatch(/^!x\/b\/a\(.*another run/);
    expect(scene.x.contents).toEqual(['b/a=old', 'k/a=other', 'k/z=1']);
  });
});

describe('--rewind', () => {
  const rule = (action: string, more = '<Status>Enabled</Status>'): string =>
    `<LifecycleConfiguration><Rule><ID>r</ID>${more}${action}</Rule></LifecycleConfiguration>`;
  const noncurrent = (terms: string): string => `<NoncurrentVersionExpiration>${terms}</NoncurrentVersionExpiration>`;
  const ONE_DAY = noncurrent('<NoncurrentDays>1</NoncurrentDays>');
  const AT = { ...BOTH, rewindMs: 15_000 };
  const ROLLBACK = { ...AT, isRollback: true, isIgnoringErrors: true };

  /** The first entry is written before the time of the rewind. */
  function versioned(entries: string, lifecycle: string | Error = s3Error(404, 'NoSuchLifecycleConfiguration')): Scene {
    const scene = new Scene();
    Object.assign(scene.x, {
      isVersioned: true,
      versioningState: () => Promise.resolve({ status: 'Enabled' }),
      request: () =>
        lifecycle instanceof Error
          ? Promise.reject(lifecycle)
          : Promise.resolve({ body: responseBody([Buffer.from(lifecycle)]), headers: {} }),
    });
    scene.add(entries);
    return scene;
  }

  it.each<[string, string | Error | undefined, string]>([
    ['no rule', undefined, '-x/b/new -x/b/p/twice'],
    ['no lifecycle support', s3Error(501, 'NotImplemented'), '-x/b/new -x/b/p/twice'],
    ['rules that it may not read', s3Error(403, 'AccessDenied'), '?x/b/new ?x/b/p/twice'],
    ['a rule by days', rule(ONE_DAY), '?x/b/new ?x/b/p/twice'],
    [
      'a rule for a prefix',
      rule(ONE_DAY, '<Status>Enabled</Status><Filter><Prefix>p/</Prefix></Filter>'),
      '-x/b/new ?x/b/p/twice',
    ],
    [
      'a rule by count',
      rule(noncurrent('<NewerNoncurrentVersions>1</NewerNoncurrentVersions>')),
      '-x/b/new ?x/b/p/twice',
    ],
    ['a rule for current versions', rule('<Expiration><Days>1</Days></Expiration>'), '-x/b/new -x/b/p/twice'],
  ])(
    'on a bucket whose lifecycle configuration has %s, removes only the keys that provably did not exist at the rewind time',
    async (_, lifecycle, expected) => {
      const scene = versioned('x/b/a x/b/new x/b/p/twice x/b/p/twice=2', lifecycle);
      expect(await mirror(scene, 'x/b x/b', ROLLBACK)).toBe(expected);
    },
  );

  it.each<[string | Error, string | RegExp]>([
    [rule(ONE_DAY), /^!t\(The entries.* \+t\/a \?x\/b\/new$/],
    [s3Error(403, 'AccessDenied'), /^!t\(The entries.* \+t\/a \?x\/b\/gone$/],
  ])(
    'keeps a target file that the source lacks if a lifecycle rule may have expired all its versions, or the rules cannot be read (case %#)',
    async (lifecycle, expected) => {
      expect(await mirror(versioned('x/b/a x/b/new t/gone', lifecycle), 'x/b t', AT)).toMatch(expected);
    },
  );

  it("removes a newer key although the bucket's lifecycle rules were deleted after the rewind time", async () => {
    const headers = { 'x-minio-lifecycleconfig-updatedat': '19700101T000016Z' };
    const removed = Object.assign(s3Error(404, 'NoSuchLifecycleConfiguration'), { headers });
    expect(await mirror(versioned('x/b/a x/b/new', removed), 'x/b x/b', ROLLBACK)).toBe('-x/b/new');
  });

  it('restores the encryption of a version whose content is unchanged', async () => {
    const scene = versioned('');
    Object.assign(scene.x, {
      tagsOf: () => Promise.resolve({}),
      encryptionOf: () => Promise.resolve({ algorithm: '' }),
    });
    scene.x.set('b/a', '1', { headers: { 'x-amz-server-side-encryption': 'AES256' } });
    scene.x.set('b/a', '1');
    const transfer = { ...COPY, isPreserving: true, dryRun: new DryRun(signal) };
    expect(await mirror(scene, 'x/b x/b', { ...ROLLBACK, transfer })).toBe('+x/b/a');
  });

  it('keeps a key whose null version was written after the rewind time, and then removes no other key either', async () => {
    const scene = versioned('x/b/a x/b/new');
    scene.x.set('b/unversioned', '1', { versionId: 'null' });
    expect(await mirror(scene, 'x/b x/b', { ...ROLLBACK, isIgnoringErrors: false })).toMatch(
      /^!x\/b\(The entries that the source lacks are kept.* \?x\/b\/unversioned$/,
    );
  });

  it.each([
    ['an object', { etag: 'e' }],
    ['a delete marker', Object.assign(s3Error(404, 'NoSuchKey'), { headers: { 'x-amz-delete-marker': 'true' } })],
  ])("keeps the target's copy of %s that the source server does not list", async (_, head) => {
    const scene = versioned('x/b/a t/a t/d/hidden');
    vi.spyOn(scene.x, 'head').mockImplementation((_bucket, key) =>
      key === 'd/'
        ? Promise.reject(s3Error(404, 'NoSuchKey'))
        : head instanceof Error
          ? Promise.reject(head)
          : Promise.resolve(head as never),
    );
    expect(await mirror(scene, 'x/b t', AT)).toMatch(/^!t\(.*`d\/hidden` could not be listed.* \?x\/b\/d\/hidden$/);
  });

  it('with an age filter undoes only the writes and deletions whose own time passes the filter', async () => {
    const scene = versioned('x/b/early x/b/late x/b/deleted x/b/early=2 x/b/created x/b/late=2 x/b/new');
    await scene.x.delete('b', 'deleted');
    const options = { ...ROLLBACK, rewindMs: 35_000, afterMs: 55_000 };
    expect(await mirror(scene, 'x/b x/b', options)).toBe('+x/b/deleted +x/b/late -x/b/new');
  });
});

describe('a copy with --preserve', () => {
  const PRESERVE = { transfer: { ...COPY, isPreserving: true } };
  const HOLD = { 'x-amz-object-lock-legal-hold': 'ON' };
  const SSE = { 'x-amz-server-side-encryption': 'AES256' };
  const LOCKING = '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>';

  /** Server `y` refuses the writes that have `headers`. */
  function refusing(headers: Record<string, string>, message: string): Scene {
    const scene = new Scene();
    const { put } = scene.y;
    for (const key of ['b/a', 'b/b']) scene.x.set(key, '1', { headers });
    Object.assign(scene.y, {
      encryptionOf: () => Promise.resolve({ algorithm: '' }),
      request: () => Promise.reject(s3Error(400, message)),
    });
    vi.spyOn(scene.y, 'put').mockImplementation((...call) =>
      Object.keys(headers)[0]! in call[3]!.headers! ? Promise.reject(s3Error(400, message)) : put(...call),
    );
    for (const s3 of [scene.x, scene.y]) s3.tagsOf = () => Promise.resolve({});
    return scene;
  }

  it.each([
    ['retention or legal hold', HOLD, 'ObjectLock'],
    ['encryption', SSE, 'KMS'],
  ])(
    'whose %s the target refuses is stored once, and is reported as a failure in every run',
    async (property, headers, message) => {
      const scene = refusing(headers, message);
      for (const own of [{}, {}, OVERWRITE]) {
        const events = await mirror(scene, 'x/b y/b', { ...PRESERVE, ...own, memoryDir: scene.config });
        expect(events.match(new RegExp(`!y/b/.\\([^(]*does not keep the ${property}`, 'g'))).toHaveLength(2);
        expect(scene.y.objects.get('b/b')![0]!.modifiedAt.getTime()).toBe(20_000);
      }
      expect(await mirror(scene, 'x/b y/b')).toBe('');
    },
  );

  it('and --overwrite replaces an earlier, unencrypted copy of an encrypted object with an encrypted one', async () => {
    const scene = refusing(SSE, 'KMS');
    await mirror(scene, 'x/b y/b');
    vi.mocked(scene.y.put).mockRestore();
    expect(await mirror(scene, 'x/b y/b', { ...PRESERVE, ...OVERWRITE })).toBe('+y/b/a +y/b/b');
    expect(scene.y.objects.get('b/a')![0]!.headers).toMatchObject(SSE);
  });

  it("fails if the source bucket has object lock and the user may not read the object's legal hold", async () => {
    const scene = new Scene('x/b/a');
    Object.assign(scene.x, {
      versioningOf: () => Promise.resolve('Enabled'),
      request: ({ key }: { key: string }) =>
        key
          ? Promise.reject(s3Error(403, 'AccessDenied'))
          : Promise.resolve({ body: responseBody([Buffer.from(LOCKING)]) }),
    });
    for (let count = 0; count < 2; count++)
      expect(await mirror(scene, 'x/b y/b', PRESERVE)).toMatch(/^!y\/b\/a\(.*s3:GetObjectLegalHold/);
  });
});

/** Runs `change` just before the next walk of a source enters the directory. */
function beforeEntering(directory: string, change: () => void): void {
  const skipsDirectory = (name: string): boolean => (name === directory && change(), false);
  const spy = vi.spyOn(MirrorFilter.prototype, 'sourceSettings');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce(async function (this: MirrorFilter) {
    return { ...(await this.sourceSettings()), skipsDirectory };
  });
}

it('mirror keeps the copy of a directory that is renamed during the walk', async () => {
  const scene = new Scene('s/m s/z/f t/m t/z/f');
  beforeEntering('z/', () => renameSync(scene.path('s/z'), scene.path('s/a')));
  expect(await mirror(scene, 's t', BOTH)).toBe('?s/z/');
  expect(await mirror(scene, 's t', BOTH)).toBe('+t/a/f -t/z/ -t/z/f');
});

it('mirror keeps each backup of names that have the greatest length and differ only at their end', async () => {
  const names = ['1', '2'].map((last) => 'ä'.repeat(127) + last);
  const scene = new Scene(names.map((name) => `t/${name}`).join(' '));
  for (const content of ['22', '333']) {
    for (const name of names) scene.add(`s/${name}=${content}`);
    expect(await mirror(scene, 's t', { ...OVERWRITE, backup: 'k' })).not.toContain('!');
  }
  expect(readdirSync(scene.path('k')).filter((name) => name.startsWith('ä'))).toHaveLength(4);
});

it('if a file moves into a directory that mirror has already walked, its old copy is removed and the next run copies it', async () => {
  const scene = new Scene('s/a/k s/z/k s/z/f=moved t/a/k t/z/k t/z/f=moved t/z/gone=other');
  beforeEntering('z/', () => renameSync(scene.path('s/z/f'), scene.path('s/a/f')));
  expect(await mirror(scene, 's t', BOTH)).toBe('-t/z/f -t/z/gone');
  expect(await mirror(scene, 's t', BOTH)).toBe('+t/a/f');
});

it('mirror keeps the copy of a file that reappears in the source after its directory was listed, and removes the other entries that the source lacks', async () => {
  const scene = new Scene('s/a/k s/z/k t/a/k t/a/f t/z/k t/z/gone=other');
  beforeEntering('z/', () => scene.add('s/a/f=returned'));
  expect(await mirror(scene, 's t', BOTH)).toBe('-t/z/gone');
});

it('a mirror that removes the last object of a directory stores the emptied directory in the same run', async () => {
  const scene = new Scene('s/a s/emptied/ x/b/a x/b/emptied/file');
  expect(await mirror(scene, 's x/b', BOTH)).toBe('+x/b/emptied/ -x/b/emptied/file');
  expect(await mirror(scene, 's x/b', BOTH)).toBe('');
});
