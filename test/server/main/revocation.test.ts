/** A revocation reaches requests that are in progress, and credentials end with the account that they belong to. */
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { describe, expect, it } from 'vitest';

import { sealPayload, writeZip } from '../../../src/shared/encoding/index.js';
import { md5, sign } from '../../support/clients/requester.js';
import { AccessServer, keysOf, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';

const ALL = [
  { Effect: 'Allow', Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] },
  { Effect: 'Allow', Action: ['admin:*'] },
];
const NOTHING = policyOf({ Effect: 'Allow', Action: ['s3:GetBucketLocation'], Resource: ['arn:aws:s3:::other'] });

/** Each revokes the access key `key-of-NAME`. */
const REVOCATIONS: Readonly<Record<string, (user: string) => Parameters<AccessServer['admin']>>> = {
  'removing the key': (user) => ['DELETE', `delete-service-account?accessKey=key-of-${user}`],
  'disabling the key': (user) => ['POST', `update-service-account?accessKey=key-of-${user}`, { newStatus: 'off' }],
  'rotating the key': (user) => [
    'POST',
    `update-service-account?accessKey=key-of-${user}`,
    { newSecretKey: 'rotated-key' },
  ],
  'restricting the key': (user) => ['POST', `update-service-account?accessKey=key-of-${user}`, { newPolicy: NOTHING }],
  'disabling the user': (user) => ['PUT', `set-user-status?accessKey=${user}&status=disabled`],
  'removing the user': (user) => ['DELETE', `remove-user?accessKey=${user}`],
  'changing the policy': (user) => ['PUT', `add-canned-policy?name=${user}`, NOTHING],
};

async function withKey(server: AccessServer, user: string): Promise<Keys> {
  await server.addUser(user, ...ALL);
  const keys = keysOf(`key-of-${user}`);
  expect((await server.admin('PUT', 'add-service-account', { ...keys, targetUser: user })).status).toBe(200);
  return keys;
}

function open(server: AccessServer, keys: Keys, method: string, target: string, more: Record<string, string> = {}) {
  const { headers } = sign({
    method,
    target,
    headers: more,
    ...keys,
    payloadHash: 'UNSIGNED-PAYLOAD',
    timeMs: Date.now(),
  });
  const request = httpRequest(server.url + target, { method, headers, agent: false });
  const response = once(request, 'response').then(([message]) => (message as IncomingMessage).on('error', () => {}));
  return { request: request.on('error', () => {}), response };
}

/** Resolves once the server has authorized the request and waits for its body. The returned function sends it. */
async function held(server: AccessServer, keys: Keys, method: string, target: string, body: string | Buffer) {
  const headers = { expect: '100-continue', 'content-length': String(body.length), 'content-md5': md5(body) };
  const { request, response } = open(server, keys, method, target, headers);
  await once(request, 'continue');
  return async (): Promise<IncomingMessage> => {
    request.end(body);
    return (await response).resume();
  };
}

describe('a request in progress', () => {
  it('has no effect after any kind of revocation, and continues after an unrelated change', async () => {
    const server = await AccessServer.start();
    await server.status(ROOT, 'PUT', '/vault');
    await server.status(ROOT, 'PUT', '/vault/kept', { body: 'content' });
    const unrelated: (typeof REVOCATIONS)[string] = () => ['PUT', 'add-canned-policy?name=unrelated', NOTHING];
    for (const [index, [how, revocation]] of Object.entries({ ...REVOCATIONS, unrelated }).entries()) {
      const user = `user${index}`;
      const keys = await withKey(server, user);
      const newKey = await sealPayload(keys.secretKey, Buffer.from(JSON.stringify(keysOf(`spare${index}`))), {
        kind: 'pbkdf2-aes',
      });
      const requests = [
        await held(server, keys, 'PUT', '/minio/admin/v3/add-service-account', newKey),
        await held(server, keys, 'PUT', '/minio/admin/v3/add-canned-policy?name=late', JSON.stringify(NOTHING)),
        await held(server, keys, 'PUT', '/vault/late', 'content'),
        await held(server, keys, 'PUT', '/vault?tagging', '<Tagging><TagSet></TagSet></Tagging>'),
      ];
      const deletion = await held(
        server,
        keys,
        'POST',
        '/vault?delete',
        '<Delete><Object><Key>kept</Key></Object></Delete>',
      );
      expect((await server.admin(...revocation(user))).ok, how).toBe(true);
      const statuses = await Promise.all(requests.map(async (finish) => (await finish()).statusCode));
      await deletion();
      const isRevoked = how !== 'unrelated';
      // Users need no permission to create their own access keys.
      const expected = isRevoked ? [how === 'changing the policy' ? 200 : 403, 403, 403, 403] : [200, 200, 200, 200];
      expect(statuses, how).toEqual(expected);
      expect(await server.status(ROOT, 'HEAD', '/vault/kept'), how).toBe(isRevoked ? 200 : 404);
      expect(await server.status(ROOT, 'HEAD', '/vault/late'), how).toBe(isRevoked ? 404 : 200);
    }
  });

  it('is ended by a revocation if it is a stream, and shows no later events', async () => {
    const server = await AccessServer.start();
    await server.status(ROOT, 'PUT', '/vault');
    await server.admin('GET', 'info');
    const size = 32 * 1024 * 1024;
    await server.status(ROOT, 'PUT', '/vault/large', { body: 'x'.repeat(size) });
    const streams = ['/vault?events=s3%3AObjectCreated%3A%2A', '/minio/admin/v3/trace?s3=true', '/minio/admin/v3/log'];
    const ends = Object.entries(REVOCATIONS).map(async ([how, revocation], index) => {
      const keys = await withKey(server, `user${index}`);
      const responses = await Promise.all(
        [...streams, '/vault/large'].map((target) => {
          const { request, response } = open(server, keys, 'GET', target);
          request.end();
          return response;
        }),
      );
      expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200, 200, 200]);
      const closed = responses.map((response) => new Promise((resolve) => response.on('close', resolve)));
      await server.admin(...revocation(`user${index}`));
      await server.status(ROOT, 'PUT', `/vault/after${index}`, { body: 'content' });
      const texts = responses.map((response) => {
        const pieces: Buffer[] = [];
        response.on('data', (piece: Buffer) => pieces.push(piece));
        return pieces;
      });
      await Promise.all(closed);
      for (const text of texts.map((pieces) => Buffer.concat(pieces))) {
        expect(text.includes(`after${index}`), how).toBe(false);
        expect(text.length, how).toBeLessThan(size);
      }
    });
    await Promise.all(ends);
  });
});

describe('credentials', () => {
  it('do not pass to a later user with the name of their owner', async () => {
    const server = await AccessServer.start();
    const keys = keysOf('orphan');
    const bytes = Buffer.from(JSON.stringify({ orphan: { ...keys, parent: 'alice' } }));
    const archive = writeZip([{ name: 'iam-assets/svcaccts.json', bytes }]);
    const finish = await held(server, ROOT, 'PUT', '/minio/admin/v3/import-iam-v2', archive);
    expect((await finish()).statusCode).toBe(200);
    await server.addUser('alice', ...ALL);
    expect(await server.status(keys, 'GET', '/')).toBe(403);
  });

  it('do not pass to a root user who is given the name of their owner', async () => {
    const server = await AccessServer.start();
    const keys = await withKey(server, 'alice');
    const root = { accessKey: 'alice', secretKey: ROOT.secretKey };
    await server.restart({}, root);
    expect(await server.status(keys, 'GET', '/')).toBe(403);
    const own = keysOf('key-of-root');
    expect((await server.admin('PUT', 'add-service-account', own)).status).toBe(200);
    expect(await server.status(own, 'GET', '/')).toBe(200);
  });
});

it('the admin API shows neither the paths of webhook URLs nor database passwords', async () => {
  const server = await AccessServer.start({
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_ONE: 'http://127.0.0.1/services/hidden?code=hidden',
    MINIO_AUDIT_WEBHOOK_ENDPOINT: 'http://hidden@127.0.0.1/hidden',
    MINIO_NOTIFY_POSTGRES_CONNECTION_STRING_ONE: "host=127.0.0.1 password='very hidden'",
  });
  const info = await (await server.admin('GET', 'info')).text();
  expect(info).toContain('http://127.0.0.1/*REDACTED*');
  expect(info).not.toContain('hidden');
});
