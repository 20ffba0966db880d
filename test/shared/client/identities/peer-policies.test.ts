/** Before it enables a user on a replicated MinIO site, the client checks that all sites agree on their policies. */
import { expect, it } from 'vitest';

import { Identities, type PeerWait } from '../../../../src/shared/client/identities/index.js';
import { writeZip } from '../../../../src/shared/encoding/index.js';
import { answer, withServer, type Reply } from '../../../support/doubles/fake-server.js';

const [SAME, OTHER] = [false, true].map((PolicyMismatch) => ({ PolicyMismatch, HasPolicyMapping: true }));
const NONE = { PolicyMismatch: true, HasPolicyMapping: false };
const sites = (UserStats: object): object => ({
  Enabled: true,
  Sites: { a: { name: 'a' }, b: { name: 'b' } },
  UserStats,
});
const DIFFERENT = sites({ app: { a: OTHER, b: OTHER } });
const own = (policy: string): object => ({ UserPolicies: { app: { policy } } });

type Use = (iam: Identities, wait: PeerWait) => Promise<unknown>;
/** The responses by the last part of the path. A number is the status of an error. */
type Responses = Readonly<Record<string, object | number>>;

async function outcomeOf(use: Use, given: Responses, server = 'MinIO') {
  const responses: Responses = { 'user-info': { status: 'disabled' }, 'list-users': 403, ...given };
  const callOf = (url: string): string => url.split('?')[0]!.split('/').at(-1)!;
  const reply: Reply = (asked, response) => {
    const value = responses[callOf(asked.url)] ?? {};
    const [status, body] =
      typeof value === 'number' ? [value, { Code: value === 403 ? 'AccessDenied' : 'Other' }] : [200, value];
    answer(status, JSON.stringify(body), { server })(asked, response);
  };
  const outcome = { error: '', notices: [] as string[], calls: [] as string[] };
  await withServer([reply], async (s3, asked) => {
    const wait = { waitMs: 0, notify: (line: string) => void outcome.notices.push(line) };
    outcome.error = await use(new Identities(s3, 'pbkdf2-aes'), wait).then(() => '', String);
    outcome.calls = asked.map(({ url }) => callOf(url));
  });
  return outcome;
}

const enable: Use = ({ users }, wait) => users.enable('app', wait);

it.each<[string, Responses]>([
  ['all sites agree', { status: sites({ app: { a: SAME, b: SAME } }) }],
  ['the peer has no record of an empty list', { status: sites({ app: { a: OTHER, b: NONE } }), metainfo: own(',') }],
  ['the server has no peers', { status: { Enabled: false } }],
  ['the server has no site replication', { status: 501 }],
  ['the user is already enabled', { status: DIFFERENT, 'user-info': { status: 'enabled' } }],
])(
  'the client enables a user on MinIO without waiting if no peer site can have other policies for that user: %s',
  async (_, responses) => {
    const { calls, ...rest } = await outcomeOf(enable, responses);
    expect([rest, calls.at(-1)]).toEqual([{ error: '', notices: [] }, 'set-user-status']);
  },
);

it.each<[string, Responses, RegExp]>([
  ['the sites differ', { status: DIFFERENT }, /user app \(the sites differ\).*remove the user/],
  ['the peer lacks the policies', { status: sites({ app: { a: OTHER, b: NONE } }), metainfo: own('read') }, /differ\)/],
  ['only the peer has policies', { status: sites({ app: { a: NONE, b: OTHER } }) }, /differ\)/],
  ['a site is offline', { status: sites({ app: { a: OTHER, '': NONE } }) }, /site b does not respond/],
  ['the status fails', { status: 400 }, /former policies/],
])(
  'the client refuses to enable a user on MinIO if a peer site may have other policies for that user: %s',
  async (_, responses, expected) => {
    const { error, notices, calls } = await outcomeOf(enable, responses);
    expect(error).toMatch(expected);
    expect(notices).toEqual([expect.stringContaining('Waiting')]);
    expect(calls).not.toContain('set-user-status');
  },
);

it('the client does not ask an mts server about its peers', async () => {
  const { error, calls } = await outcomeOf(enable, { status: DIFFERENT }, 'mts');
  expect([error, calls.at(-1), calls.includes('status')]).toEqual(['', 'set-user-status', false]);
});

it('the client warns a caller who may not compare the sites, and fails if the comparison is required', async () => {
  expect(await outcomeOf(enable, { status: 403 })).toMatchObject({
    error: '',
    notices: [expect.stringContaining('admin:SiteReplicationInfo')],
  });
  const required: Use = ({ users }, wait) => users.awaitPeerPolicies(['app'], { ...wait, isRequired: true });
  expect((await outcomeOf(required, { status: 403 })).error).toContain('former policies');
});

const ARCHIVE = writeZip([{ name: 'iam-assets/users.json', bytes: Buffer.from('{"app":{"status":"enabled"}}') }]);

it.each<[string, Use]>([
  ['add-user', ({ users }, wait) => users.add('app', 'app-secret', wait)],
  ['import-iam-v2', (iam, wait) => iam.import(ARCHIVE, wait)],
])(
  "the client sends %s for a user who may be disabled only if all sites agree on that user's policies",
  async (call, use) => {
    expect((await outcomeOf(use, { status: DIFFERENT, 'user-info': 403 })).calls).not.toContain(call);
    expect((await outcomeOf(use, { status: sites({}), 'user-info': 403 })).calls).toContain(call);
  },
);

it('the client compares 200 users in one request, and ignores the differences of others', async () => {
  const names = Array.from({ length: 200 }, (_, index) => `user-${index}`);
  const use: Use = ({ users }, wait) => users.awaitPeerPolicies(names, wait);
  const { error, calls } = await outcomeOf(use, { status: DIFFERENT });
  expect([error, calls.filter((call) => call === 'status')]).toEqual(['', ['status']]);
  expect((await outcomeOf(use, { status: sites({ 'user-150': { a: OTHER, b: OTHER } }) })).error).toContain('user-150');
});
