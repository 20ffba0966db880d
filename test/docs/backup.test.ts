// @module-tag system
/** Follows the backup guide and the migration to new drives. */
import { expect, it } from 'vitest';

import { Admin } from '../../src/shared/client/admin/admin.js';
import { codeBlocks } from '../release/manual.js';
import { expectLossesFound, followMove, GuideRun } from '../support/backups/guides.js';
import { Site } from '../support/servers/replication-site.js';

const PAGE = 'guides/backup.md';
const [exports = '', copy = ''] = codeBlocks(PAGE, 'Backing up a running server', 2);
const [restore = ''] = codeBlocks(PAGE, 'Restore', 1);
const [start = '', check = ''] = codeBlocks(PAGE, 'Test restore', 2);

const contentsOf = (site: Site): Promise<unknown> =>
  Promise.all(
    ['worm', 'full', 'history', 'empty'].map(async (bucket) =>
      (await site.contents(bucket)).filter(({ key }) => key !== 'folder/'),
    ),
  );

async function backUp(run: GuideRun, flags: readonly string[] = []): Promise<[local: Site, next: Site]> {
  const [local, next] = await Promise.all([run.start('local'), run.start('new', { flags }), run.start('vault')]);
  await run.fill('local', local);
  await run.mts('admin config set local scanner speed=slow');
  await run.follow([exports, copy]);
  return [local, next];
}

it(
  "the restore in the backup guide brings everything back, and the guide's check notices each kind of loss",
  { tags: ['soak'] },
  async () => {
    await using run = new GuideRun();
    const [local, next] = await backUp(run);
    await run.follow([restore, check]);
    const anna = new Site({ url: next.address.url, accessKey: 'anna', secretKey: 'anna-secret' });
    expect(await contentsOf(anna).finally(() => anna.close())).toEqual(await contentsOf(local));
    await expectLossesFound(run, check);
  },
);

it('a repeated backup passes a test restore, and restores a lost server', { tags: ['soak'] }, async () => {
  await using run = new GuideRun();
  const [local] = await backUp(run, start.match(/--isolated/) ?? []);
  await run.mts('quota clear local/full');
  await local.put('full', 'none', 'next');
  await local.put('full', 'AES256', 'text');
  await local.put('worm', 'free', 'next');
  expect(await run.follow(['mts mirror --versions local vault || true', 'mts cat vault/full/none'])).toMatch(
    /--overwrite[^]*text$/,
  );
  expect(await run.follow([exports, copy, restore, check, 'mts cluster status new'])).toContain('is isolated');
  await run.mts('admin config reset new scanner');
  await run.follow([check], 1);

  const before = await contentsOf(local);
  await run.stop('local');
  const next = await run.start('new');
  await run.follow([restore]);
  expect(await contentsOf(next)).toEqual(before);
  await run.mts('rb new/empty', 'rm --version-id null new/history/report', 'legalhold clear new/worm/held');
  expect(await run.follow(restore.match(/^mts diff.*/m) ?? [], 1)).toMatch(
    /^< .*empty.*\n< .*history\/report.*\n! .*worm\/held.*\n$/,
  );
});

it(
  "a backup directory can be restored into a bucket although the data exceeds the bucket's quota",
  { tags: ['soak'] },
  async () => {
    const [download = '', upload = ''] = codeBlocks(PAGE, 'Backing up to a directory', 2);
    await using run = new GuideRun();
    const [local, next] = await Promise.all([run.start('local'), run.start('new')]);
    await run.mts('mb local/full local/empty');
    await local.put('full', 'data', Buffer.alloc(2000));
    await new Admin(local.s3).setQuota('full', 1000);
    await run.follow([exports, download, restore.replace(/^mts mirror.*\nmts diff.*\n/m, upload)]);
    expect(await next.keys('full')).toEqual(['data']);
    await expect(next.put('full', 'more', Buffer.alloc(2000))).rejects.toThrow(/quota/i);
  },
);

it('the migration to new drives keeps everything', { tags: ['soak'] }, () =>
  followMove(codeBlocks('migration.md', 'Migration to new drives', 4)),
);
