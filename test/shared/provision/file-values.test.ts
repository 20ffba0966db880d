/** The validation of a file's values, and the references that supply them. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { HOLD_POLICY } from '../../../src/shared/provision/index.js';
import { fileOf, policyOf, statement } from './file-of.js';

const READ = statement('Allow', 's3:GetObject');
const PUBLIC = { ...READ, Principal: '*', Resource: ['arn:aws:s3:::logs/*'] };
const bucket = (settings: object): object => ({ buckets: [{ name: 'logs', ...settings }] });
const user = (fields: object): object => ({ users: [{ accessKey: 'ann', ...fields }] });
const key = (fields: object): object => ({ accessKeys: [{ accessKey: 'KEY', user: 'ann', ...fields }] });
const retention = (period: object): object =>
  bucket({
    objectLock: { ObjectLockEnabled: 'Enabled', Rule: { DefaultRetention: { Mode: 'COMPLIANCE', ...period } } },
  });
const resources = (count: number): string[] => Array.from({ length: count }, (_, n) => `arn:aws:s3:::logs/${n}`);

it.each<[string, object, Record<string, string>?]>([
  ['buckets[0].name', bucket({ name: 'no/bucket' })],
  ['either Days or Years', retention({})],
  ['either Days or Years', retention({ Days: 1, Years: 1 })],
  ['versioning.Status', bucket({ versioning: {} })],
  ['objectLock.ObjectLockEnabled', bucket({ objectLock: {} })],
  ['MFA delete is not supported', bucket({ versioning: { Status: 'Enabled', MFADelete: 'Enabled' } })],
  ['buckets[0].lifecycle', bucket({ lifecycle: { Rules: [{ Status: 'Enabled' }] } })],
  ['policy.Version: required', bucket({ policy: { Statement: [PUBLIC] } })],
  [
    'matches no requester',
    bucket({ policy: policyOf({ ...PUBLIC, Effect: 'Deny', Principal: { AWS: ['arn:aws:iam::1:group/a'] } }) }),
  ],
  ['longer than 20480 bytes', bucket({ policy: policyOf({ ...PUBLIC, Resource: resources(1000) }) })],
  ['required field is missing', { policies: [{ name: 'read', policy: { Statement: [READ] } }] }],
  ['policies[0].name', { policies: [{ name: 'a,b', policy: policyOf(READ) }] }],
  ['this name is reserved', user({ policies: [HOLD_POLICY] })],
  ['groups[0].name', { groups: [{ name: 'cn=staff' }] }],
  ['must not exceed 255 bytes', user({ accessKey: 'x'.repeat(256) })],
  ['control character', user({ secretKey: 'long secret\n' })],
  ['longer than 4096 characters', key({ policy: policyOf({ ...READ, Resource: resources(200) }) })],
  ['accessKeys[0].accessKey', key({ accessKey: 'K' })],
  ['accessKeys[0].name', key({ name: 'x'.repeat(100) })],
  ['accessKeys[0].description', key({ description: 'x'.repeat(2000) })],
  ['a time with its zone', key({ expiration: '2030-01-31T12:00:00' })],
  ['a time with its zone', key({ expiration: '1970-01-01' })],
  ['lacks its closing parenthesis', user({ secretKey: '$(env:SECRET' })],
  ['unknown reference', user({ secretKey: '$(env)' })],
  ['unknown reference', user({ secretKey: '$(vault:secret)' })],
  ['secretKey: base64Decoder:', user({ secretKey: '$(base64Decoder:!)' })],
  ['more than 16 MiB', user({ secretKey: '$(env:BIG)'.repeat(17) }), { BIG: 'x'.repeat(2 ** 20) }],
  ['in the referenced text', user({ policies: '$(env:LIST)' }), { LIST: '[a' }],
  ['duplicate field', bucket({ tags: { team: 'a', '$(env:NAME)': 'b' } }), { NAME: 'team' }],
  ['users[0].policies', user({ policies: '[readonly]' })],
  ['users[0].secretKey', user({ secretKey: ['long secret'] })],
  ['users[0].secretKey', user({ secretKey: { value: 'long secret' } })],
  ['ExcludeFolders', bucket({ versioning: { Status: 'Enabled', ExcludeFolders: 'no' } })],
  ['expected', [user({})]],
])('refuses an invalid provisioning file with the message "%s" (case %#)', async (message, content, variables) => {
  await expect(fileOf(content, variables)).rejects.toMatchObject({
    name: 'UsageError',
    message: expect.stringContaining(message) as string,
  });
});

it.each<[object, object]>([
  [bucket({ name: 'Old_Name' }), {}],
  [bucket({ policy: policyOf() }), { policy: {} }],
  [
    bucket({ lifecycle: { Rules: [] }, cors: { CORSRules: [] }, encryption: { Rules: [] } }),
    { lifecycle: {}, cors: {}, encryption: {} },
  ],
  [bucket({ quota: { size: '1KiB', rate: 0 } }), { quota: { size: 1024 } }],
  [
    bucket({ versioning: { Status: 'Enabled', ExcludeFolders: 'TRUE' } }),
    { versioning: { Status: 'Enabled', ExcludeFolders: true } },
  ],
  [bucket({ versioning: { Status: 'Enabled', ExcludeFolders: 'false' } }), { versioning: { Status: 'Enabled' } }],
  [bucket({ tags: { '$(env:NAME)': '1' } }), { tags: { team: '1' } }],
  [user({ policies: '$(env:LIST)' }), { policies: ['a', 'b'] }],
  [user({ secretKey: '(a) $(env:LIST))' }), { secretKey: '(a) [b, a, b])' }],
  [key({ expiration: '2030-01-31T12:00:00.5+01:00' }), { user: 'ann', expiration: '2030-01-31T11:00:00Z' }],
  [key({ expiration: 'never', policy: {} }), { user: 'ann', expiration: 'never', policy: {} }],
  [key({ policy: policyOf({ ...READ, Action: '$(env:ACTIONS)' }) }), { user: 'ann', policy: policyOf(READ) }],
  [key({ policy: policyOf({ ...READ, Action: '$(env:ACTION)' }) }), { user: 'ann', policy: policyOf(READ) }],
])(
  'a valid provisioning file is parsed into normalized entries, with its references resolved: %j',
  async (content, entry) => {
    const variables = { NAME: 'team', LIST: '[b, a, b]', ACTION: 's3:GetObject', ACTIONS: '["s3:GetObject"]' };
    const { declared } = await fileOf(content, variables);
    expect(Object.values(declared).flatMap((entries) => [...entries.values()])).toEqual([entry]);
  },
);

it.each<[string, RequestListener]>([
  [
    'the URL responded with compressed data',
    (_, response) => response.setHeader('content-encoding', 'gzip').end(gzipSync('long secret')),
  ],
  ['the content of the URL is empty', (_, response) => response.end('\n')],
  ['the URL cannot be read (UND_ERR_SOCKET)', (request) => request.socket.destroy()],
])(
  'a $(url:...) reference in a provisioning file is refused if its response is unusable: %s',
  async (message, respond) => {
    const server = createServer(respond);
    onTestFinished(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const secretKey = `$(url:http://127.0.0.1:${(server.address() as AddressInfo).port}/)`;
    await expect(fileOf(user({ secretKey }))).rejects.toThrow(`secretKey: ${message}`);
  },
);
