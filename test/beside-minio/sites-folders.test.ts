// @module-tag soak
/** MinIO does not always send a folder object that is written again, so the two sites keep it with different times. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { Member, skewClocks, UNPROXIED } from '../support/models/sites/member.js';
import { WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const TAGS = '<Tagging><TagSet><Tag><Key>state</Key><Value>done</Value></Tag></TagSet></Tagging>';

it('tags that a client sets on a folder object on mts reach MinIO, although MinIO has an earlier rewrite of it that mts has not received', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await old.s3.createBucket('docs');
  await old.join([next]);
  const write = () => old.s3.put('docs', 'dir/', Buffer.alloc(0));
  await write();
  await expect.poll(() => next.keys('docs'), WAIT).toEqual(['dir/']);
  next.gateway.refuses = /^PUT \/docs\/dir\//;
  // A HEAD shows whole seconds.
  await sleep(1100);
  await write();
  await sleep(1100);
  await next.putDocument('docs', 'dir/', { tagging: '' }, TAGS);
  await expect.poll(() => old.s3.tagsOf('docs', 'dir/'), WAIT).toEqual({ state: 'done' });
});

it("an mts site keeps the metadata of a folder object when MinIO's resync sends an earlier write of the same second", async () => {
  skewClocks();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await old.s3.createBucket('docs');
  await old.join([next]);
  const stateOn = async ({ s3 }: Member) =>
    (await s3.head('docs', 'dir/', { headers: UNPROXIED })).headers['x-amz-meta-state'];
  await old.put('docs', 'dir/', '', { 'x-amz-meta-state': 'first' });
  await expect.poll(() => stateOn(next), WAIT).toBe('first');
  old.gateway.refuses = /^PUT \/docs\/dir\//;
  // The second write is then dated one millisecond after the first.
  next.skewMs = -600_000;
  await next.put('docs', 'dir/', '', { 'x-amz-meta-state': 'second' });
  const peer = (await old.sites.sites()).sites!.find(({ name }) => name === 'new')!;
  await old.sites.resyncSite('start', peer);
  await expect.poll(async () => (await old.sites.siteResync(peer))?.resyncStatus, WAIT).toBe('Completed');
  expect(await stateOn(next)).toBe('second');
  old.gateway.refuses = undefined;
  await expect.poll(() => stateOn(old), WAIT).toBe('second');
});
