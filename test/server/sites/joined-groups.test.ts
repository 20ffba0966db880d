// @module-tag long
/** The groups that a joining site brings with it. */
import { expect, it } from 'vitest';

import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { keyOf, WAIT } from '../../support/sites/site.js';

it('a group keeps the members that a joining site brought when another member is added right after the join', async () => {
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.putUser(keyOf('ada'));
  await b.putUser(keyOf('bob'));
  await b.iam.groups.add('crew', ['bob']);
  await a.join([b], true);
  await a.iam.groups.add('crew', ['ada']);
  for (const site of [a, b]) {
    const members = async (): Promise<string[]> =>
      (JSON.parse(await site.admin('GET', 'group', { group: 'crew' })) as { members: string[] }).members.sort();
    await expect.poll(members, WAIT).toEqual(['ada', 'bob']);
  }
});
