// @module-tag long
import { existsSync, symlinkSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { ended, Harness } from '../support/clients/cp-harness.js';

describe('rm', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await Harness.start();
    await h.s3.createBucket('versioned');
    await h.s3.setVersioning('versioned', 'Enabled');
  });
  afterAll(() => h[Symbol.asyncDispose]());
  beforeEach(async () => {
    for (const key of ['one', 'dir/a', 'dir/b', 'directory/c']) await h.put(key, key);
  });

  it('removes an object, and reports it as text and as JSON', async () => {
    expect(await h.run('rm', 'loc/bkt/one')).toMatchObject({ code: 0, stdout: 'Removed `loc/bkt/one`.\n' });
    expect((await h.run('rm', '--json', 'loc/bkt/dir/a')).objects).toEqual([
      { status: 'success', key: 'loc/bkt/dir/a', deleteMarker: false, versionID: '', modTime: null, dryRun: false },
    ]);
    expect(await h.keys()).toEqual(['dir/b', 'directory/c']);
  });

  it('fails for a missing object, and does not remove buckets', async () => {
    expect(await h.run('rm', 'loc/bkt/nokey')).toMatchObject({
      code: 1,
      stderr: 'mts: <ERROR> Failed to remove `loc/bkt/nokey`. Object does not exist.\n',
    });
    expect(await h.run('rm', 'loc/nosuchbucket/x')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Bucket `nosuchbucket` does not exist.') as string,
    });
    expect(await h.run('rm', 'loc/bkt')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('is a bucket') as string,
    });
  });

  it.each([
    [['-r', 'loc/bkt/dir'], /requires --force flag/],
    [['--versions', 'loc/bkt/one'], /requires --force flag/],
    [['--stdin'], /requires --force flag/],
    [['-r', '--force', 'loc'], /site-wide removal/],
    [['--non-current', 'loc/bkt/one'], /cannot specify --non-current/],
    [['--vid', 'x', '-r', '--force', 'loc/bkt'], /cannot specify --version-id/],
    [['loc/bkt/dir'], /is a prefix with objects under it/],
  ])(
    'removes nothing, and gives the reason, if a required flag is missing or flags conflict: %j',
    async (words, message) => {
      const { code, stderr } = await h.run('rm', ...words);
      expect(stderr).toMatch(message);
      expect([code, await h.keys()]).toEqual([1, ['dir/a', 'dir/b', 'directory/c', 'one']]);
    },
  );

  it('treats a directory name as exact, not as a prefix of other names', async () => {
    const dry = await h.run('rm', '-r', '--force', '--dry-run', 'loc/bkt/dir');
    expect(dry.stdout).toBe('DRYRUN: Removing `loc/bkt/dir/a`.\nDRYRUN: Removing `loc/bkt/dir/b`.\n');
    await h.run('rm', '-r', '--force', 'loc/bkt/dir');
    expect(await h.keys()).toEqual(['directory/c', 'one']);
    expect((await h.run('rm', '-r', '--force', 'loc/bkt/dir')).code).toBe(1);
    expect(await h.keys()).toEqual(['directory/c', 'one']);
  });

  it.each(['loc/bkt/live-1', 'loc/bkt/dir/live-1'])(
    'never removes the siblings of %s, even when repeated',
    async (name) => {
      const [kept, gone] = [`${name}0`, name].map((location) => location.replace('loc/bkt/', ''));
      await h.put(`${kept}/x`, 'x');
      await h.put(gone!, 'x');
      expect((await h.run('rm', '-r', '--force', name)).stdout).toBe(`Removed \`${name}\`.\n`);
      expect(await h.run('rm', '-r', '--force', name)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(`\`${name}\` does not exist; longer names`) as string,
      });
      expect(await h.keys('bkt', kept)).toEqual([`${kept}/x`]);
      await h.run('rm', '-r', '--force', name.replace('live-1', ''), '--include', 'live-1*');
      expect(await h.keys('bkt', kept)).toEqual([]);
    },
  );

  it('--versions recognizes a directory that holds only deleted objects, and keeps names that merely start like it', async () => {
    for (const key of ['tmp/a', 'tmpl/b']) await h.s3.put('versioned', key, Buffer.from(key));
    await h.s3.delete('versioned', 'tmp/a');
    await h.run('rm', '-r', '--force', '--versions', 'loc/versioned/tmp');
    expect((await h.s3.listVersions('versioned')).entries.map(({ key }) => key)).toEqual(['tmpl/b']);
    await h.run('rm', '-r', '--force', '--versions', 'loc/versioned/tmpl');
  });

  it('treats --force=false as not forced', async () => {
    expect((await h.run('rm', '-r', '--force=false', 'loc/bkt/dir')).stderr).toMatch(/requires --force flag/);
    expect(await h.keys('bkt', 'dir/')).toEqual(['dir/a', 'dir/b']);
  });

  it('reads names from standard input, also in Windows format', async () => {
    const child = h.spawn(['rm', '--stdin', '--force'], {}, 'pipe');
    const end = ended(child);
    child.stdin!.end('\uFEFFloc/bkt/dir/a\r\nloc/bkt/nope\nloc/bkt/one\n');
    expect((await end).code).toBe(1);
    expect(await h.keys()).toEqual(['dir/b', 'directory/c']);
  });

  it('creates a delete marker in a versioned bucket, removes versions on request, and keeps the current version with --non-current', async () => {
    for (const text of ['1', '2', '3']) await h.s3.put('versioned', 'v', Buffer.from(text));
    const current = (await h.s3.head('versioned', 'v')).versionId!;
    expect((await h.run('rm', '-r', '--force', '--versions', '--non-current', 'loc/versioned')).code).toBe(0);
    expect((await h.s3.listVersions('versioned')).entries.map((entry) => entry.versionId)).toEqual([current]);
    const marker = await h.run('rm', 'loc/versioned/v');
    expect(marker.stdout).toMatch(/^Created delete marker `loc\/versioned\/v` \(versionId=[0-9a-f-]{36}\)\.\n$/);
    expect((await h.run('rm', 'loc/versioned/v')).stderr).toMatch(/Object does not exist/);
    expect((await h.run('rm', '--vid', current, 'loc/versioned/v')).stdout).toBe(
      `Removed \`loc/versioned/v\` (versionId=${current}).\n`,
    );
    await h.run('rm', '--versions', '--force', 'loc/versioned/v');
    expect((await h.s3.listVersions('versioned')).entries).toEqual([]);
  });

  it('removes unfinished uploads', async () => {
    await h.s3.createUpload('bkt', 'unfinished/x');
    expect((await h.run('rm', '-I', '-r', '--force', 'loc/bkt/unfinished')).stdout).toBe(
      'Removed `loc/bkt/unfinished/x`.\n',
    );
    expect((await h.s3.listUploads('bkt')).entries).toEqual([]);
  });

  it('-I on an entire server removes the incomplete uploads and keeps the objects', async () => {
    await h.s3.createUpload('bkt', 'unfinished/y');
    const before = await h.keys();
    expect((await h.run('rm', '-I', '-r', '--force', '--dangerous', 'loc')).stdout).toBe(
      'Removed `loc/bkt/unfinished/y`.\n',
    );
    expect(await h.keys()).toEqual(before);
  });

  it('keeps an object whose age it cannot read', async () => {
    await h.s3.put('versioned', 'marked', Buffer.from('1'));
    const { deleteMarkerVersionId = '' } = await h.s3.delete('versioned', 'marked');
    expect(
      (await h.run('rm', '--older-than', '30d', '--vid', deleteMarkerVersionId, 'loc/versioned/marked')).code,
    ).toBe(1);
    expect((await h.s3.listVersions('versioned', { prefix: 'marked' })).entries).toHaveLength(2);
  });

  it('refuses --incomplete and --versions for a local path, and removes a link to a directory without the files behind it', async () => {
    h.file('kept/f', 'x');
    for (const flags of [['-I'], ['--versions', '--non-current']])
      expect((await h.run('rm', '-r', '--force', ...flags, 'kept')).stderr).toContain('local path');
    symlinkSync('kept', h.path('link'));
    expect((await h.run('rm', '-r', '--force', 'link')).stdout).toBe('Removed `link`.\n');
    expect([existsSync(h.path('link')), existsSync(h.path('kept/f'))]).toEqual([false, true]);
  });

  it('removes local files, and directories only if requested', async () => {
    h.file('here/f', 'x');
    expect((await h.run('rm', 'here')).code).toBe(1);
    expect((await h.run('rm', '-r', '--force', 'here')).stdout).toBe('Removed `here/f`.\n');
    expect(existsSync(h.path('here'))).toBe(false);
  });
});
