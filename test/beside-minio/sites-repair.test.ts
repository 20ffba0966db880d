/** `replicate verify --repair` copies the identities that MinIO could not deliver, and undoes no revocation. */
import { expect, it } from 'vitest';

import { compareSites } from '../../src/client/verify/site.js';
import { Member } from '../sites/model/member.js';
import { allowing, keyOf, WAIT } from '../sites/site.js';
import { MINIO } from './servers.js';

it('imports missing identities and new secret keys, unless they were revoked meanwhile', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  const allow = (user: string) => old.iam.policies.attach(['readwrite'], { user });
  const losses = async function* (repair: boolean | 'dry-run') {
    const options = { withBytes: false, repair, signal: new AbortController().signal };
    for await (const line of compareSites(old.s3, next.s3, options)) if ('kind' in line && line.isLoss) yield line;
  };
  const repaired = async (repair: boolean | 'dry-run', onLine?: () => Promise<unknown>) => {
    const names: string[] = [];
    for await (const { kind, name, queued, repairable } of losses(repair)) {
      names.push(`${kind} ${name}: ${queued ?? repairable}`);
      await onLine?.();
    }
    return names.sort();
  };
  for (const name of ['anna', 'bert']) await old.putUser(keyOf(name)).then(() => allow(name));
  await old.join([next]);
  await expect.poll(() => repaired(false), WAIT).toEqual([]);

  next.gateway.refuses = /peer\/iam-item/;
  const rotated = { accessKey: 'anna', secretKey: 'rotated-secret' };
  await old.iam.policies.create('listers', JSON.stringify(allowing('ListBucket')));
  for (const user of [rotated, keyOf('cleo')]) await old.putUser(user);
  await old.iam.groups.add('staff', ['cleo']);
  await old.iam.policies.attach(['readwrite'], { group: 'staff' });
  await old.addKey('cleo', keyOf('cleo-key'));
  const all = [
    'access key cleo-key',
    'group staff',
    'policies of group staff',
    'policy listers',
    'user anna',
    'user cleo',
  ];
  expect(await repaired('dry-run')).toEqual(all.map((name) => `${name}: true`));
  expect(await next.accepts(rotated)).toBe(false);
  expect(await repaired(true)).toEqual(all.map((name) => `${name}: true`));
  expect(await repaired(false)).toEqual([]);
  for (const site of [old, next]) {
    for (const key of [rotated, keyOf('cleo'), keyOf('cleo-key')]) expect(await site.accepts(key)).toBe(true);
    expect(await site.accepts(keyOf('anna'))).toBe(false);
  }

  // Both users are removed on MinIO after the first of them was imported.
  const late = ['dora', 'emil'];
  for (const name of late) await old.putUser(keyOf(name));
  const outcomes = await repaired(true, () => Promise.allSettled(late.map((name) => old.iam.users.remove(name))));
  expect(outcomes.map((line) => line.split(': ')[1]).sort()).toEqual(['false', 'true']);
  expect(Object.keys(await old.iam.users.list()).sort()).toEqual(['anna', 'bert', 'cleo']);
  await expect.poll(() => repaired(false), WAIT).toEqual([]);

  old.gateway.refuses = /peer\/iam-item/;
  await next.iam.users.remove('bert');
  expect(await repaired(true)).toEqual(['policies of user bert: false', 'user bert: false']);
  expect(await next.accepts(keyOf('bert'))).toBe(false);
});
