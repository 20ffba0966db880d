// @module-tag soak
/** MinIO does not always send a folder object that is written again, so the two sites keep it with different times. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { Member } from '../support/models/sites/member.js';
import { WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const TAGS = '<Tagging><TagSet><Tag><Key>state</Key><Value>done</Value></Tag></TagSet></Tagging>';

it('tags a folder object that MinIO has written again, if the tags are later than that write', async () => {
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
