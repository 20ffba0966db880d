/** A site's backup has undelivered revocations, which MinIO would apply to what has been granted since. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { rotated } from '../support/sites/concurrent-revocations.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const USERS = ['ada', 'bob'];

it('keeps the access of users who were created again before or after the backup', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other');
  await using restored = await Member.start('restored');
  const sites = [old, other, restored];
  const settled = (): Promise<void> => expect.poll(() => pendingWork(sites), { ...WAIT, interval: 1000 }).toEqual([]);
  await restored.join([other, old]);
  for (const name of USERS) await restored.putUser(keyOf(name));
  await restored.iam.groups.add('team', USERS);
  await restored.iam.policies.attach(['readwrite'], { group: 'team' });
  await settled();

  for (const { gateway } of [old, other]) gateway.isCut = true;
  for (const name of USERS) await restored.iam.users.remove(name);
  await restored.putUser(rotated('ada'));
  await restored.backUp();
  for (const { gateway } of sites) gateway.isCut = false;
  await settled();
  await other.putUser(rotated('bob'));
  for (const name of USERS) {
    await other.iam.groups.add('team', [name]);
    await other.addKey(name, keyOf(`${name}-key`));
  }
  await settled();

  await restored.restore();
  await settled();
  const keys = USERS.flatMap((name) => [keyOf(name), rotated(name), keyOf(`${name}-key`)]);
  for (const site of sites)
    await expect
      .poll(() => Promise.all(keys.map((key) => site.accepts(key))), { message: site.name, interval: 1000 })
      .toEqual([false, true, true, false, true, true]);
});
