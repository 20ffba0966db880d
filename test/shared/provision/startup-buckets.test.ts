/**
 * Which policy changes need a confirmation on a bucket with objects, and which parts of an unconfirmed policy or
 * lifecycle change the server still applies at startup.
 */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { startServer, type RunningServer } from '../../../src/server/main/start-server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { policyPermissions } from '../../../src/shared/policy/index.js';
import {
  applyAtStart,
  applyPlan,
  connect,
  makePlan,
  planStart,
  type Target,
} from '../../../src/shared/provision/index.js';
import { Site } from '../../support/servers/replication-site.js';
import { fileOf, policyOf } from './file-of.js';

let [server, site, target] = [] as unknown as [RunningServer, Site, Target];
beforeAll(async () => {
  server = await startServer();
  site = new Site(server);
  target = await connect(site.s3);
  await site.s3.createBucket('files', {});
  await site.put('files', 'key');
});
afterAll(() => (site.close(), server.close()));

/** Returns whether the change needs a confirmation, and the settings that a start would set. */
async function started(before: object, wanted: object) {
  const [old, file] = [
    await fileOf({ buckets: [{ name: 'files', ...before }] }),
    await fileOf({ buckets: [{ name: 'files', ...wanted }] }),
  ];
  await applyPlan(target, old, await makePlan(target, old), () => undefined);
  const start = { target, file, isTemporary: () => false };
  const { file: part, plan, skipped } = await planStart(start);
  await applyPlan(target, part, plan, () => undefined);
  expect((await planStart(start)).plan.changes).toEqual([]);
  return { isAsked: skipped.length > 0, settings: part.declared.buckets.get('files') };
}

const on = (Effect: string, paths: string, more: object = {}): object => ({
  Effect,
  Principal: '*',
  Action: ['s3:GetObject'],
  Resource: paths.split(' ').map((path) => `arn:aws:s3:::files/${path}`),
  ...more,
});
const from = (...addresses: string[]): object => ({ Condition: { IpAddress: { 'aws:SourceIp': addresses } } });
const [ONE, TWO, THREE] = ['10.0.0.1/32', '10.0.0.2/32', '10.0.0.3/32'];
const WRITES = { Action: ['s3:GetObject', 's3:PutObject'] };

it.each<[string, object[], object[], object[]?]>([
  ['narrows a prefix', [on('Allow', '*')], [on('Allow', 'a/*')]],
  ['drops an action', [on('Allow', '*', WRITES)], [on('Allow', '*')]],
  ['adds a condition', [on('Allow', '*')], [on('Allow', '*', from(ONE))]],
  ['drops an address', [on('Allow', '*', from(ONE, TWO))], [on('Allow', '*', from(ONE))]],
  ['widens a Deny', [on('Allow', '*'), on('Deny', 'a/b/*')], [on('Allow', '*'), on('Deny', 'a/*')]],
  ['lifts a Deny that concerns no Allow', [on('Allow', 'a/*'), on('Deny', 'b/*')], [on('Allow', 'a/*')]],
  ['names only a user', [], [on('Allow', '*', { Principal: { AWS: ['ann'] } })]],
  ['opens a closed bucket', [], [on('Allow', '*'), on('Deny', 'a/*')], [on('Deny', 'a/*')]],
  ['widens a prefix', [on('Allow', 'a/b/* c/*')], [on('Allow', 'a/*')], [on('Allow', 'a/b/*')]],
  ['swaps a prefix', [on('Allow', 'a/* b/*')], [on('Allow', 'a/* c/*')], [on('Allow', 'a/*')]],
  ['adds an action', [on('Allow', '*')], [on('Allow', 'a/*', WRITES)], [on('Allow', 'a/*')]],
  [
    'swaps an address',
    [on('Allow', '*', from(ONE, TWO))],
    [on('Allow', '*', from(ONE, THREE))],
    [on('Allow', '*', from(ONE))],
  ],
  ['lifts a Deny', [on('Allow', '*'), on('Deny', '*')], [on('Allow', 'a/*')], [on('Allow', 'a/*'), on('Deny', '*')]],
])(
  'at startup, a bucket policy change is held back for a confirmation only where it gives anonymous requests more access: it %s',
  async (_, before, wanted, kept) => {
    const { isAsked, settings } = await started({ policy: policyOf(...before) }, { policy: policyOf(...wanted) });
    expect(isAsked).toBe(kept !== undefined);
    expect(policyPermissions(settings?.policy)).toEqual(policyPermissions(policyOf(...(kept ?? wanted))));
  },
);

const rule = (ID: string | undefined, Prefix: string, Days: number, NoncurrentDays?: number): object => ({
  ID,
  Status: 'Enabled',
  Filter: { Prefix },
  Expiration: { Days },
  ...(NoncurrentDays !== undefined && { NoncurrentVersionExpiration: { NoncurrentDays } }),
});

it.each<[string, object[], object[], object[]]>([
  [
    'lengthens a rule and adds one',
    [rule('a', 'a/', 30)],
    [rule('a', 'a/', 365), rule('b', 'b/', 1)],
    [rule('a', 'a/', 365)],
  ],
  [
    'shortens a rule and deletes one',
    [rule('a', 'a/', 30), rule('b', 'b/', 1)],
    [rule('a', 'a/', 7)],
    [rule('a', 'a/', 30)],
  ],
  [
    'shortens a rule without an ID',
    [rule(undefined, 'a/', 30)],
    [rule(undefined, 'a/', 7)],
    [rule(undefined, 'a/', 30)],
  ],
  [
    'lengthens one action and shortens another',
    [rule('a', 'a/', 30, 30)],
    [rule('a', 'a/', 365, 7)],
    [rule('a', 'a/', 365, 30)],
  ],
  ['widens a prefix', [rule('a', 'a/b/', 30)], [rule('a', 'a/', 30)], [rule('a', 'a/b/', 30)]],
  ['widens a prefix and lengthens its rule', [rule('a', 'a/b/', 30)], [rule('a', 'a/', 365)], []],
])(
  "a start with a lifecycle edit that %s expires only the objects that both the stored rules and the file's rules expire",
  async (_, before, wanted, kept) => {
    const { isAsked, settings } = await started({ lifecycle: { Rules: before } }, { lifecycle: { Rules: wanted } });
    expect(isAsked).toBe(true);
    expect(settings?.lifecycle?.['Rules'] ?? []).toEqual(kept);
  },
);

it('a start with a provisioning file applies the other fields and entries when the server rejects a request', async () => {
  await started({ lifecycle: { Rules: [rule('a', 'a/', 30)] } }, {});
  await target.iam.users.put('ann', 'first-secret', 'enabled');
  const file = await fileOf({
    buckets: [{ name: 'files', quota: { size: 1024 }, lifecycle: { Rules: [rule('a', 'a/', 365)] } }],
    users: [{ accessKey: 'ann', secretKey: 'second-secret', policies: ['readonly'] }],
    groups: [{ name: 'team', members: ['ann'] }],
  });
  const spies = [vi.spyOn(target.admin, 'setQuota'), vi.spyOn(target.iam.users, 'put')];
  for (const spy of spies) spy.mockRejectedValue(new Error('rejected'));
  const start = { target, file, isTemporary: () => false };
  const failures = await applyAtStart(start, silentLog, () => undefined);
  for (const spy of spies) spy.mockRestore();
  expect(Object.fromEntries(failures)).toEqual({
    'bucket files': 'Setting quota failed: rejected',
    'user ann': 'rejected',
  });
  expect((await planStart(start)).plan.changes).toMatchObject([
    { name: 'files', fields: [{ field: 'quota' }] },
    { name: 'ann', fields: [{ field: 'secretKey' }] },
  ]);
});
