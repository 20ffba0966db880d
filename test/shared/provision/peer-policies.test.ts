/** When a run on a MinIO site accepts that the peers have the policies of a disabled user. */
import { expect, it } from 'vitest';

import { awaitPeerPolicies } from '../../../src/shared/provision/identities/peer-policies.js';

const [SAME, OTHER] = [false, true].map((PolicyMismatch) => ({ PolicyMismatch, HasPolicyMapping: true }));
const NONE = { PolicyMismatch: true, HasPolicyMapping: false };

it.each<[string, object | Error, boolean, RegExp]>([
  ['succeeds if all sites agree', { a: SAME, b: SAME }, false, /^$/],
  ['succeeds if the peer has no record of an empty list', { a: OTHER, b: NONE }, true, /^$/],
  ['fails if the sites differ', { a: OTHER, b: OTHER }, true, /sites differ.*Keep app disabled/],
  ['fails if the peer lacks the policies', { a: OTHER, b: NONE }, false, /sites differ/],
  ['fails if a site is offline', { a: OTHER, '': NONE }, true, /site b does not respond/],
  ['fails if the status is refused', new Error('Access Denied'), false, /Access Denied/],
])('the wait %s', async (_, app, hasNone, expected) => {
  const status = { Enabled: true, Sites: { a: { name: 'a' }, b: { name: 'b' } }, UserStats: { app } } as never;
  const siteStatus = (): Promise<never> => (app instanceof Error ? Promise.reject(app) : Promise.resolve(status));
  expect(await awaitPeerPolicies({ siteStatus }, 'app', hasNone, 0).then(() => '', String)).toMatch(expected);
});
