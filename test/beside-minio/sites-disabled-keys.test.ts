/** mts sends MinIO whole identities, so one revocation must not undo another that MinIO could not deliver. */
import { expect, it } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../support/models/sites/collections.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const keyPolicy = (entries: readonly string[]): object => ({ newPolicy: JSON.parse(policyOf(entries)) as unknown });

it("keeps MinIO's undelivered revocations when mts disables a key or removes a member's account", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  const settled = (): Promise<void> => expect.poll(() => pendingWork([old, site]), WAIT).toEqual([]);
  await site.join([old]);
  for (const name of ['ada', 'bob', 'cleo']) await site.putUser(keyOf(name));
  await site.iam.groups.add('team', ['ada', 'bob', 'cleo']);
  await site.iam.policies.attach(['readwrite'], { group: 'team' });
  for (const name of ['removed', 'narrowed']) await site.addKey('ada', keyOf(name));
  await site.iam.accessKeys.edit('narrowed', keyPolicy(ENTRIES));
  await settled();

  site.gateway.discards = /peer\/iam-item|metainfo/;
  old.gateway.isCut = true;
  await old.iam.accessKeys.remove('removed');
  await old.iam.accessKeys.edit('narrowed', keyPolicy(ENTRIES.slice(0, 1)));
  await old.iam.groups.remove('team', ['bob']);
  for (const name of ['removed', 'narrowed']) await site.iam.accessKeys.edit(name, { newStatus: 'off' });
  await site.iam.users.remove('cleo');
  old.gateway.isCut = false;
  await settled();

  for (const one of [old, site]) {
    const { policy, accountStatus } = await one.iam.accessKeys.serviceAccount('narrowed');
    expect.soft([accountStatus, entriesIn(policy)], one.name).toEqual(['off', ENTRIES.slice(0, 1)]);
    await expect.soft(one.iam.accessKeys.serviceAccount('removed'), one.name).rejects.toThrow(/not found|not exist/i);
    expect.soft((await one.iam.groups.info('team')).members, one.name).toEqual(['ada']);
  }
});

it('never lets a disabled key work on MinIO, which creates every key as enabled', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await site.join([old]);
  await site.putUser(keyOf('ada'));
  await site.iam.policies.attach(['readwrite'], { user: 'ada' });
  await expect.poll(() => pendingWork([old, site]), WAIT).toEqual([]);
  old.gateway.isCut = true;
  for (const name of ['first', 'second']) {
    await site.addKey('ada', keyOf(name));
    await site.iam.accessKeys.edit(name, { newStatus: 'off' });
  }
  // The delivery of this key is interrupted after its creation.
  old.gateway.refuses = /crSvcAccUpdate.{1,30}"first"/;
  old.gateway.isCut = false;
  await expect.poll(() => old.iam.accessKeys.serviceAccount('first'), WAIT).toBeDefined();
  expect(await old.accepts(keyOf('first'))).toBe(false);

  old.gateway.refuses = undefined;
  await expect.poll(() => pendingWork([old, site]), WAIT).toEqual([]);
  for (const name of ['first', 'second']) {
    expect(await old.accepts(keyOf(name)), name).toBe(false);
    await site.iam.accessKeys.edit(name, { newStatus: 'on' });
    await expect.poll(() => old.accepts(keyOf(name)), WAIT).toBe(true);
  }
});
