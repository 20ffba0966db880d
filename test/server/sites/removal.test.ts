// @module-tag long
/** What the remaining sites do after the removal of a lost one. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../../support/models/sites/member.js';
import { WAIT } from '../../support/sites/site.js';

it('a remaining site passes on a version that the lost site had sent to only one of the others', async () => {
  shortenTimers();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  await a.join([b, c]);
  await a.makeBucket('docs');
  for (const site of [b, c]) await expect.poll(() => site.targets('docs'), WAIT).toHaveLength(2);
  c.gateway.isCut = true;
  await a.put('docs', 'note');
  await expect.poll(() => b.keys('docs'), WAIT).toEqual(['note']);
  await a.stop();
  c.gateway.isCut = false;
  await b.sites.removeSites(['a'], false);
  await expect.poll(() => c.keys('docs'), WAIT).toEqual(['note']);
});
