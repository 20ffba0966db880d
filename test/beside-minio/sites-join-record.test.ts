/** When MinIO adds a site, it resets settings of its buckets. mts reads them first, and restores them. */
import { expect, it } from 'vitest';

import { retentionOf } from '../support/models/sites/documents.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { WAIT } from '../support/sites/site.js';
import { scaled } from '../support/soak.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

const EXPIRY_AND_MARKERS =
  '<LifecycleConfiguration><Rule><ID>both</ID><Status>Enabled</Status><Filter></Filter><Expiration><Days>9</Days></Expiration>' +
  '<DelMarkerExpiration><Days>3</Days></DelMarkerExpiration></Rule></LifecycleConfiguration>';
const WITHOUT_RETENTION =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>';

it('mts reads the bucket settings before MinIO adds it as a site, and restores those that MinIO resets and no client has changed since', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  for (const bucket of ['changed', 'unchanged']) {
    await old.makeBucket(bucket, true);
    await old.putDocument(bucket, '', { 'object-lock': '' }, retentionOf(30));
  }
  await old.makeBucket('logs');
  await old.putDocument('logs', '', { lifecycle: '' }, EXPIRY_AND_MARKERS);
  const daysOn = (site: Member): Promise<(string | undefined)[]> =>
    Promise.all(
      ['changed', 'unchanged'].map(
        async (bucket) => /<Days>(\d+)/.exec(await site.setting(bucket, 'object-lock'))?.[1],
      ),
    );

  old.gateway.refuses = /^GET \/unchanged\/?\?object-lock/;
  await expect(old.join([next], false, true)).rejects.toThrow();
  expect([(await next.sites.sites()).enabled, await daysOn(old)]).toEqual([false, ['30', '30']]);

  // mts cannot see that MinIO has reset the buckets until the client has made its change.
  old.gateway.refuses = /^GET \S*metainfo\S*entity=bucket/;
  await old.join([next], false, true);
  expect((await daysOn(old))[0]).toBeUndefined();
  await old.putDocument('changed', '', { 'object-lock': '' }, retentionOf(5));
  old.gateway.refuses = undefined;
  for (const site of [old, next]) await expect.poll(() => daysOn(site), WAIT).toEqual(['5', '30']);

  // MinIO would drop DelMarkerExpiration from a rule that also expires versions.
  const rules = (await old.setting('logs', 'lifecycle')).split('</Rule>').slice(0, -1);
  expect(rules.map((rule) => rule.match(/(?<=<)\w*Expiration/g)).sort()).toEqual([
    ['DelMarkerExpiration'],
    ['Expiration'],
  ]);
});

// In a join, MinIO rewrites all settings of a bucket several times without a lock. If mts restores a setting at the
// same time, one of the writes is lost. That would hit about one bucket in ten, so the test has many.
for (const [index, { program, date }] of RELEASES.entries())
  it(
    `every bucket has its default retention and its replication rule as soon as MinIO ${date} has added mts`,
    { tags: index === 0 ? [] : ['soak'] },
    async () => {
      await using old = await Member.start('old', { program });
      await using next = await Member.start('new');
      const buckets = Array.from({ length: scaled(25, 150) }, (_, number) => `records-${number}`);
      for (const bucket of buckets) {
        await old.makeBucket(bucket, true);
        await old.putDocument(bucket, '', { 'object-lock': '' }, retentionOf(30));
      }
      await old.join([next]);
      for (const site of [old, next])
        for (const bucket of buckets) {
          expect(await site.setting(bucket, 'object-lock'), `${site.name}/${bucket}`).toContain('<Days>30</Days>');
          expect(await site.setting(bucket, 'replication'), `${site.name}/${bucket}`).toContain('site-repl-');
        }
    },
  );

it('a default retention that a client removes stays removed after mts has added a site to a group with MinIO', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using first = await Member.start('first');
  await using second = await Member.start('second');
  await old.makeBucket('records', true);
  await old.putDocument('records', '', { 'object-lock': '' }, retentionOf(30));
  await old.join([first]);
  await first.join([old, second]);

  await old.putDocument('records', '', { 'object-lock': '' }, WITHOUT_RETENTION);
  // A change of a user makes each mts site read all of MinIO, which is when it would restore the retention.
  for (const name of ['earlier', 'later']) {
    await old.putUser({ accessKey: name, secretKey: 'secret-key-1234' });
    for (const site of [first, second]) await expect.poll(() => site.iam.users.list(), WAIT).toHaveProperty(name);
  }
  for (const site of [old, first, second]) expect(await site.setting('records', 'object-lock')).not.toContain('<Days>');
});
