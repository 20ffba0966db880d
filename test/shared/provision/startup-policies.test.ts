/** The policy documents of a start, from the server's, the previous file's and the new file's. */
import { expect, it } from 'vitest';
import { policyPermissions } from '../../../src/shared/policy/index.js';
import { editedKeyPolicy, editedPolicy, policyOf } from '../../../src/shared/provision/startup/policies.js';
import type { Json } from '../../../src/shared/provision/types.js';

const allow = (action: string, path: string, Condition?: Json): Json => ({
  Effect: 'Allow',
  Action: [`s3:${action}`],
  Resource: [`arn:aws:s3:::${path}`],
  ...(Condition && { Condition }),
});
const deny = (action: string, path: string): Json => ({ ...allow(action, path), Effect: 'Deny' });
const from = (...addresses: string[]): Json => ({ IpAddress: { 'aws:SourceIp': addresses } });
const [ALL, GET, PUT] = [allow('*', 'data/*'), allow('GetObject', 'data/*'), allow('PutObject', 'data/*')];
const [FIRST, SECOND] = [deny('GetObject', 'data/a'), deny('GetObject', 'data/b')];

it.each<[string, Json[], Json[], Json[], Json[]]>([
  ['keeps a policy that was narrowed by hand', [GET], [ALL], [ALL], [GET]],
  ['narrows a policy that was widened by hand', [ALL], [GET], [GET], [GET]],
  ['adds only the new statement', [], [GET], [GET, PUT], [PUT]],
  ['does not take a narrowing edit for an addition', [PUT], [ALL], [GET], []],
  ['intersects actions and resources', [allow('*', 'data/a/*')], [GET], [GET], [allow('GetObject', 'data/a/*')]],
  [
    'keeps a Deny that was added by hand, and lifts one that the edit dropped',
    [GET, FIRST, SECOND],
    [GET, FIRST],
    [GET],
    [GET, SECOND],
  ],
  ['restores a Deny that was removed by hand', [GET], [GET, FIRST], [GET, FIRST], [GET, FIRST]],
  [
    'keeps a condition that was added by hand',
    [allow('GetObject', 'data/*', from('10.0.0.1'))],
    [GET],
    [GET],
    [allow('GetObject', 'data/*', from('10.0.0.1'))],
  ],
  [
    'drops a value that was added to a condition by hand',
    [allow('GetObject', 'data/*', from('10.0.0.1', '10.0.0.2'))],
    [allow('GetObject', 'data/*', from('10.0.0.1'))],
    [allow('GetObject', 'data/*', from('10.0.0.1'))],
    [allow('GetObject', 'data/*', from('10.0.0.1'))],
  ],
])('a start %s', (_, current, previous, next, expected) => {
  const edited = editedPolicy({ current: policyOf(current), previous: policyOf(previous), next: policyOf(next) });
  expect(policyPermissions(edited)).toEqual(policyPermissions(policyOf(expected)));
});

it('lifts the restriction of an access key only if the edit does', () => {
  const [get, put] = [policyOf([GET]), policyOf([PUT])];
  expect(editedKeyPolicy({ current: get, previous: get, next: {} })).toEqual({});
  expect(editedKeyPolicy({ current: get, previous: {}, next: {} })).toEqual(get);
  for (const previous of [put, {}])
    expect(editedKeyPolicy({ current: get, previous, next: put })).toMatchObject({ Statement: [{ Effect: 'Deny' }] });
});
