/** MinIO shows only the creation time of a new bucket, by its own clock. The settings on mts must still follow MinIO's. */
import { expect, it } from 'vitest';

import { publicPolicy, retentionOf } from '../support/models/sites/documents.js';
import { Member, shortenTimers, skewClocks } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

it("applies MinIO's changes of a new bucket on a site whose clock is behind", async () => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  site.skewMs = -600_000;
  await site.join([old]);
  const settled = (): Promise<void> => expect.poll(() => pendingWork([old, site]), WAIT).toEqual([]);
  await settled();
  await old.s3.createBucket('vault', { withLock: true });
  const stateOf = async (one: Member): Promise<unknown[]> => [
    /<Days>(\d+)/.exec(await one.setting('vault', 'object-lock'))?.[1],
    (await one.setting('vault', 'policy')) !== '',
  ];
  const expectOnBoth = async (days: number, isPublic: boolean): Promise<void> => {
    await settled();
    for (const one of [site, old]) await expect.poll(() => stateOf(one), WAIT).toEqual([String(days), isPublic]);
  };
  for (const [one, days, isPublic] of [
    [old, 30, true],
    [old, 20, false],
    [site, 10, true],
    [old, 5, false],
  ] as const) {
    await one.putDocument('vault', '', { 'object-lock': '' }, retentionOf(days));
    await (isPublic
      ? one.putDocument('vault', '', { policy: '' }, publicPolicy('vault'))
      : one.call({ method: 'DELETE', bucket: 'vault', query: { policy: '' } }));
    await expectOnBoth(days, isPublic);
  }
});

it("applies MinIO's undelivered change that closely follows a delivered one, although the clocks differ", async () => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  site.skewMs = 20_000;
  await site.join([old]);
  const buckets = ['one', 'two', 'three'];
  for (const bucket of buckets) await site.s3.createBucket(bucket, { withLock: true });
  await expect.poll(() => pendingWork([old, site]), WAIT).toEqual([]);
  site.gateway.discards = /peer\/bucket-meta/;
  old.gateway.refuses = /metainfo\?[^ ]*buckets=true/;
  for (const bucket of buckets) {
    await site.putDocument(bucket, '', { 'object-lock': '' }, retentionOf(30));
    await expect.poll(() => old.setting(bucket, 'object-lock'), WAIT).toContain('<Days>30<');
    await old.putDocument(bucket, '', { 'object-lock': '' }, retentionOf(90));
  }
  await site.stop();
  old.gateway.refuses = undefined;
  await site.start();

  for (const bucket of buckets)
    await expect.poll(() => site.setting(bucket, 'object-lock'), WAIT).toContain('<Days>90<');
});
