/** Each command that revokes access on a MinIO site reports whether the peers can have received that. */
import { expect, it } from 'vitest';

import { sealPayload } from '../../src/shared/encoding/index.js';
import { runMts } from '../support/clients/mts.js';
import { withServer, type Reply } from '../support/doubles/fake-server.js';

const SECRET = 'admin-secret';
const SITES = { enabled: true, name: 'one', sites: ['one', 'two'].map((name) => ({ name, deploymentID: name })) };
const statusWith = (peer: string): object => ({ PolicyStats: { consoleAdmin: { one: {}, [peer]: {} } } });
const [ONLINE, OFFLINE] = [statusWith('two'), statusWith('')];
const KEY = await sealPayload(SECRET, Buffer.from('{"impliedPolicy":true}'), { kind: 'pbkdf2-aes' });

/**
 * Queues of responses, keyed by the last segment of the request path. The last response of a queue is repeated, and a
 * string stands for an error with that code.
 */
type Responses = Readonly<Record<string, (object | string)[]>>;

async function outcomeOf(line: string, given: Responses, server = 'MinIO') {
  const responses: Responses = { info: [SITES], 'user-info': [{}], 'info-service-account': [KEY], ...given };
  const reply: Reply = ({ url }, response) => {
    const queue = responses[url.split('?')[0]!.split('/').at(-1)!] ?? [];
    const value = queue.length > 1 ? queue.shift() : queue[0];
    if (typeof value === 'string') response.writeHead(403, { server }).end(JSON.stringify({ Code: value }));
    else response.writeHead(200, { server }).end(Buffer.isBuffer(value) ? value : JSON.stringify(value));
  };
  let outcome = {};
  await withServer([reply], async ({ alias }, asked) => {
    const { code, stderr } = await runMts(line.split(' '), {
      MC_HOST_one: alias.url.replace('//', `//admin:${SECRET}@`),
    });
    outcome = { code, stderr, writes: asked.filter(({ method }) => method !== 'GET').length };
  });
  return outcome;
}

const saying = (code: number, text: string): object => ({
  code,
  stderr: expect.stringContaining(text) as string,
  writes: 1,
});
const SUCCESS = { code: 0, stderr: '', writes: 1 };
const DISABLE = 'admin user disable one ada';

const KEY_TOPICS = ['admin accesskey', 'admin user svcacct'];
const policyWith = (Effect: string): Responses => ({
  'info-canned-policy': [{ Statement: [{ Effect }] }],
  group: [{ status: 'enabled', policy: 'reports' }],
});
const ATTACHING = [
  'admin policy attach one reports --user ada',
  'idp ldap policy attach one reports --user uid=ada',
  'admin group add one team ada',
];

it.each([DISABLE, ...KEY_TOPICS.map((topic) => `${topic} disable one key`)])(
  'on a MinIO site with an offline peer, `mts %s` makes its change but exits with 1',
  async (line) => {
    expect(await outcomeOf(line, { status: [OFFLINE] })).toEqual(saying(1, 'cannot reach site two'));
  },
);

it.each([
  'admin user remove one ada',
  'admin user add one ada another-secret',
  ...KEY_TOPICS.flatMap((topic) => [`${topic} remove one key`, `${topic} edit one key --secret-key another-secret`]),
  'admin group disable one team',
  'admin group remove one team ada',
  'admin policy remove one reports',
  'admin policy detach one reports --user ada',
  'idp ldap policy detach one reports --user uid=ada',
  ...ATTACHING,
])('on a MinIO site with an offline peer, `mts %s` fails and changes nothing', async (line) => {
  const outcome = await outcomeOf(line, { status: [OFFLINE], ...policyWith('Deny') });
  expect(outcome).toEqual({ ...saying(1, 'cannot reach site two'), writes: 0 });
});

it.each([...ATTACHING, 'admin accesskey edit one key --name backup'])(
  '`mts %s` succeeds despite an offline peer site if it revokes no access',
  async (line) => {
    expect(await outcomeOf(line, { status: [OFFLINE], ...policyWith('Allow') })).toEqual(SUCCESS);
  },
);

it.each<[string, Responses, object]>([
  ['all sites respond', { status: [ONLINE] }, SUCCESS],
  ['the server has no peers', { info: [{ enabled: false }] }, SUCCESS],
  ['the caller has revoked its own credentials', { info: [SITES, 'InvalidAccessKeyId'], status: [ONLINE] }, SUCCESS],
  ['a peer fails meanwhile', { status: [ONLINE, OFFLINE] }, saying(1, 'site two')],
  ['a peer returns meanwhile', { status: [OFFLINE, ONLINE] }, saying(1, 'site two')],
  ['the comparison fails', { status: ['Other'] }, saying(1, 'state of site two is unknown')],
  ['the caller may not list the sites', { info: ['AccessDenied'] }, saying(0, 'admin:SiteReplicationInfo')],
])(
  'a command that revokes access on a MinIO site fails if a peer may have missed the change, and only warns if the caller may not list the sites: %s',
  async (_, responses, expected) => {
    expect(await outcomeOf(DISABLE, responses)).toEqual(expected);
  },
);

it('an offline peer site does not make a command fail if it adds a new user, or if the site runs mts', async () => {
  const responses = { status: [OFFLINE], 'user-info': ['XMinioAdminNoSuchUser'] };
  expect(await outcomeOf('admin user add one ada ada-secret', responses)).toEqual(SUCCESS);
  expect(await outcomeOf(DISABLE, responses, 'mts')).toEqual(SUCCESS);
});

it.each(['admin', 'idp ldap'])(
  'on a MinIO site, `mts %s accesskey sts-revoke` names the peer sites on which the command must be repeated',
  async (topic) => {
    const outcome = await outcomeOf(`${topic} accesskey sts-revoke one ada --all`, { status: [ONLINE] });
    expect(outcome).toEqual(saying(0, 'Repeat the command on two'));
  },
);
