// @module-tag long
/** Revocations on one site, while a disconnected site changes another part of the same identity. */
import { expect, it } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../../support/models/sites/collections.js';
import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { keyOf, setPolicy, WAIT } from '../../support/sites/site.js';

const [X, Y, Z] = ENTRIES as [string, string, string];
const [SOON, LATE] = [30, 60].map((days) => new Date((Math.floor(Date.now() / 1000) + days * 86_400) * 1000));
const DENY = JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Deny', Action: 's3:*', Resource: '*' }] });
const keyPolicy = (...entries: string[]): object => ({ newPolicy: JSON.parse(policyOf(entries)) as unknown });

async function stateOf(site: Member): Promise<object> {
  const read = (path: string, query: Record<string, string>): Promise<string> => site.admin('GET', path, query);
  const attached = async (accessKey: string): Promise<string[]> =>
    ((JSON.parse(await read('user-info', { accessKey })) as { policyName?: string }).policyName ?? '')
      .split(',')
      .sort();
  const [crew, key] = [await read('group', { group: 'crew' }), await site.iam.accessKeys.serviceAccount('key')];
  return {
    members: entriesIn(crew),
    isGroupEnabled: crew.includes('"enabled"'),
    attached: await Promise.all(ENTRIES.map(attached)),
    statements: entriesIn(await read('info-canned-policy', { name: 'parts' })),
    restated: entriesIn(await read('info-canned-policy', { name: 'restated' })),
    keyPolicy: entriesIn(JSON.stringify(key.policy)),
    expiresMs: new Date(key.expiration ?? 0).getTime(),
    description: key.description,
    isKeyEnabled: key.accountStatus === 'on',
  };
}

it(
  'keeps the revocations that a later edit did not name, on every route, until an edit grants them again',
  { timeout: 180_000 },
  async () => {
    shortenTimers();
    skipArgon2();
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    await using c = await Member.start('c');
    await a.join([b, c]);
    const shows = async (sites: readonly Member[], state: object): Promise<void> => {
      for (const site of sites) await expect.poll(() => stateOf(site), WAIT).toMatchObject(state);
    };
    for (const name of ENTRIES) {
      await a.putUser(keyOf(name));
      await a.iam.policies.create(name, policyOf([name]));
    }
    await a.putUser(keyOf('owner'));
    await setPolicy(a.s3, 'owner', 'readwrite');
    await a.iam.policies.create('deny', DENY);
    await a.iam.policies.create('parts', policyOf(ENTRIES));
    await a.iam.policies.create('restated', policyOf([X, Y]));
    await a.iam.groups.add('crew', [X, Y]);
    await setPolicy(a.s3, X, `${X},${Y}`);
    for (const user of [Y, Z]) await setPolicy(a.s3, user, X);
    await a.addKey('owner', keyOf('key'));
    await a.editKey('key', { ...keyPolicy(...ENTRIES), newExpiration: LATE });
    await shows([b, c], { keyPolicy: ENTRIES, attached: [[X, Y], [X], [X]], members: [X, Y] });

    await b.stop();
    await a.iam.groups.remove('crew', [X]);
    await a.iam.groups.setStatus('crew', 'disabled');
    await setPolicy(a.s3, X, Y);
    await setPolicy(a.s3, Y, '');
    await setPolicy(a.s3, Z, `${X},deny`);
    await a.iam.policies.create('parts', policyOf([Y, Z]));
    await a.iam.policies.create('restated', policyOf([Y]));
    await a.editKey('key', { ...keyPolicy(Y), newExpiration: SOON, newStatus: 'off' });
    await shows([c], { keyPolicy: [Y], attached: [[Y], [''], ['deny', X]], members: [Y], restated: [Y] });
    await Promise.all([a.stop(), c.stop()]);

    await b.start();
    await b.iam.groups.add('crew', [Z]);
    for (const user of ENTRIES) await b.iam.policies.attach([Z], { user });
    await b.iam.policies.create('parts', policyOf([X, Y]));
    await b.iam.policies.create('restated', policyOf(ENTRIES));
    await b.editKey('key', { newDescription: 'edited' });

    const merged = {
      members: [Y, Z],
      isGroupEnabled: false,
      attached: [[Y, Z], [Z], ['deny', X, Z]],
      statements: [Y],
      restated: ENTRIES,
      keyPolicy: [Y],
      expiresMs: SOON!.getTime(),
      description: 'edited',
      isKeyEnabled: false,
    };
    // The site that made the revocations is still offline.
    await c.start();
    await shows([b, c], merged);
    await a.start();
    await shows([a, b, c], merged);

    await c.stop();
    await b.iam.groups.add('crew', [X]);
    await b.iam.groups.setStatus('crew', 'enabled');
    for (const user of ENTRIES) await setPolicy(b.s3, user, X);
    await b.iam.policies.create('parts', policyOf([X]));
    await b.editKey('key', { ...keyPolicy(X), newExpiration: LATE });
    const granted = {
      members: ENTRIES,
      isGroupEnabled: true,
      attached: [[X], [X], [X]],
      statements: [X],
      keyPolicy: [X],
      expiresMs: LATE!.getTime(),
    };
    await shows([a, b], granted);
    await c.start();
    await shows([c, a, b], granted);
  },
);
