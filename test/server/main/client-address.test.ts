/** Contract: on every front end, `aws:SourceIp` is the client's address, and only a trusted proxy can supply it. */
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { expect, it, onTestFinished } from 'vitest';

import { presign, rawRequest } from '../../support/clients/requester.js';
import { Visitor } from '../../support/clients/visitor.js';
import { AccessServer, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { Session, sftpOptions } from '../../support/servers/sftp-fixture.js';
import { sourcesMatching } from '../../support/source-search.js';

/** The test connects from `proxy`; `client` appears only in headers. Each has a user and a bucket restricted to it. */
const ADDRESSES = { proxy: '127.0.0.1', client: '192.0.2.7' };
const FORWARDING_HEADERS: Headers[] = [
  { 'x-forwarded-for': ADDRESSES.client },
  { 'x-real-ip': ADDRESSES.client },
  { forwarded: `for=${ADDRESSES.client}` },
];
const CONTENT = 'the content';
const WEBSITE =
  '<WebsiteConfiguration><IndexDocument><Suffix>a</Suffix></IndexDocument>' +
  '<ErrorDocument><Key>a</Key></ErrorDocument></WebsiteConfiguration>';

type Headers = Record<string, string>;
type Caller = Awaited<ReturnType<typeof restrictTo>>;

async function isAllowed(response: Promise<number | { readonly status: number }>): Promise<boolean> {
  const received = await response;
  const status = typeof received === 'number' ? received : received.status;
  expect([200, 204, 302, 403]).toContain(status);
  return status !== 403;
}

const get = (port: number, target: string, headers: Headers) =>
  rawRequest(port, { method: 'GET', target, headers: { host: '127.0.0.1', ...headers } });
const page = ({ server, bucket }: Caller, target: string, headers: Headers) =>
  get(server.websitePort, target, { ...headers, host: `${bucket}.localhost` });

/** Each resolves to whether the request was allowed. */
const FRONT_ENDS: Record<string, (caller: Caller, headers: Headers) => Promise<boolean>> = {
  'signed S3 request': ({ server, keys }, headers) => isAllowed(server.status(keys, 'GET', '/files/a', { headers })),
  'anonymous S3 request': ({ server, bucket }, headers) => isAllowed(get(server.port, `/${bucket}/a`, headers)),
  'presigned URL': ({ server, keys }, headers) =>
    isAllowed(get(server.port, presign({ method: 'GET', path: '/files/a', timeMs: Date.now(), ...keys }), headers)),
  'STS credentials': ({ server, temporary: { token, ...keys } }, headers) =>
    isAllowed(server.status(keys, 'GET', '/files/a', { headers: { ...headers, 'x-amz-security-token': token } })),
  'form upload': ({ server, keys }, headers) =>
    isAllowed(fetch(`${server.url}/files`, { method: 'POST', body: signedForm(keys), headers })),
  'website page': (caller, headers) => isAllowed(page(caller, '/', headers)),
  'website directory redirect': (caller, headers) => isAllowed(page(caller, '/directory', headers)),
  'website error document': async (caller, headers) => (await page(caller, '/missing', headers)).body === CONTENT,
  'admin API': ({ server, keys }, headers) =>
    isAllowed(server.status(keys, 'GET', '/minio/admin/v3/info', { headers })),
  metrics: ({ server, keys }, headers) =>
    isAllowed(
      get(server.port, '/minio/v2/metrics/node', { ...headers, authorization: `Bearer ${metricsToken(keys)}` }),
    ),
  'console S3 call': ({ browser }, headers) => isAllowed(browser.call('s3/files/a', { headers })),
  'console admin call': ({ browser }, headers) => isAllowed(browser.call('admin/info', { headers })),
  'console archive': async ({ browser }, headers) => {
    const zip = await browser.call('archive', { method: 'POST', body: 'bucket=files&prefix=&key=a', headers });
    return zip.ok && !(await zip.text()).includes('NOT-INCLUDED.txt');
  },
};

function signedForm({ accessKey, secretKey }: Keys): FormData {
  const expiration = new Date(Date.now() + 3_600_000);
  const policy = btoa(JSON.stringify({ expiration, conditions: [{ bucket: 'files' }, { key: 'form' }] }));
  const signature = createHmac('sha1', secretKey).update(policy).digest('base64');
  const fields = { key: 'form', AWSAccessKeyId: accessKey, policy, signature, file: new Blob([CONTENT]) };
  const form = new FormData();
  for (const [name, value] of Object.entries(fields)) form.set(name, value);
  return form;
}

function metricsToken({ accessKey, secretKey }: Keys): string {
  const claims = { sub: accessKey, iss: 'prometheus', exp: Math.floor(Date.now() / 1000) + 3600 };
  const signed = [{ alg: 'HS512' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${createHmac('sha512', secretKey).update(signed).digest('base64url')}`;
}

async function assumeRole({ url }: AccessServer, { accessKey, secretKey }: Keys): Promise<Keys & { token: string }> {
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
  const sts = new STSClient({ endpoint: url, region: 'us-east-1', credentials });
  const command = new AssumeRoleCommand({ RoleArn: 'arn:x:ignored:by:the:server', RoleSessionName: 'test' });
  const issued = (await sts.send(command).finally(() => sts.destroy())).Credentials!;
  return { accessKey: issued.AccessKeyId!, secretKey: issued.SecretAccessKey!, token: issued.SessionToken! };
}

async function restrictTo(server: AccessServer, name: string, address: string) {
  const IpAddress = { 'aws:SourceIp': `${address}/32` };
  const allow = { Effect: 'Allow', Condition: { IpAddress, StringLike: { 'aws:Referer': 'http://app/*' } } };
  const keys = await server.addUser(
    name,
    { ...allow, Action: ['s3:GetObject', 's3:PutObject'], Resource: 'arn:aws:s3:::files/*' },
    { ...allow, Action: ['admin:ServerInfo', 'admin:Prometheus'] },
    { ...allow, Action: 's3:GetObject', Resource: 'arn:aws:s3:::files/sftp', Condition: { IpAddress } },
  );
  const policy = policyOf({ ...allow, Principal: '*', Action: 's3:GetObject', Resource: `arn:aws:s3:::${name}/*` });
  await createBucket(server, name, {
    '/a': CONTENT,
    '/directory/a': CONTENT,
    '?website': WEBSITE,
    '?policy': JSON.stringify(policy),
  });
  const browser = new Visitor(server.consoleUrl);
  await browser.logIn(keys.accessKey, keys.secretKey);
  return { server, bucket: name, keys, browser, temporary: await assumeRole(server, keys) };
}

async function createBucket(server: AccessServer, bucket: string, bodies: Record<string, string>): Promise<void> {
  await server.status(ROOT, 'PUT', `/${bucket}`);
  for (const [target, body] of Object.entries(bodies))
    await server.status(ROOT, 'PUT', `/${bucket}${target}`, { body });
}

it.each([
  // Unset: a forwarded address can restrict access, but not grant it.
  { proxies: '', consoleAddress: '', allowed: 'neither' },
  { proxies: 'none', consoleAddress: '', allowed: 'proxy' },
  { proxies: ADDRESSES.proxy, consoleAddress: '', allowed: 'client' },
  { proxies: ADDRESSES.proxy, consoleAddress: '127.0.0.1:0', allowed: 'client' },
])(
  'aws:SourceIp grants access by a forwarded address only if the proxy is trusted: proxies $proxies, console address $consoleAddress',
  async ({ proxies, consoleAddress, allowed }) => {
    const server = await AccessServer.start(
      { MTS_TRUSTED_PROXIES: proxies, MINIO_CONSOLE_ADDRESS: consoleAddress, MTS_WEBSITE_ADDRESS: '127.0.0.1:0' },
      sftpOptions(),
    );
    await createBucket(server, 'files', { '/a': CONTENT, '/sftp': CONTENT });
    const forwarding = consoleAddress === '' ? FORWARDING_HEADERS.slice(0, 1) : FORWARDING_HEADERS;
    const direct = { referer: 'http://app/page' };
    for (const [name, address] of Object.entries(ADDRESSES)) {
      const caller = await restrictTo(server, name, address);
      for (const [frontEnd, send] of Object.entries(FRONT_ENDS)) {
        const label = `${frontEnd}, policy for the ${name}`;
        expect.soft(await send(caller, direct), label).toBe(name === 'proxy');
        for (const header of forwarding)
          expect
            .soft(await send(caller, { ...direct, ...header }), `${label}, ${JSON.stringify(header)}`)
            .toBe(name === allowed);
      }
      // SSH has no forwarding headers.
      const session = await Session.open(server, caller.keys);
      expect(await session.status('readFile', 'files/sftp')).toBe(name === 'proxy' ? 'ok' : 'denied');
    }
  },
);

it.each([
  { proxies: '', logged: ADDRESSES.proxy },
  { proxies: ADDRESSES.proxy, logged: ADDRESSES.client },
])(
  'audit records and events have the forwarded client address only if the proxy is trusted: proxies $proxies',
  async ({ proxies, logged }) => {
    const records: string[] = [];
    const hook = createServer(
      (request, response) => void text(request).then((body) => [records.push(body), response.end()]),
    );
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void hook.close());
    const url = `http://127.0.0.1:${(hook.address() as AddressInfo).port}`;
    const server = await AccessServer.start({
      MTS_TRUSTED_PROXIES: proxies,
      MINIO_AUDIT_WEBHOOK_ENABLE: 'on',
      MINIO_AUDIT_WEBHOOK_ENDPOINT: url,
      MINIO_NOTIFY_WEBHOOK_ENABLE: 'on',
      MINIO_NOTIFY_WEBHOOK_ENDPOINT: url,
    });
    const rule = '<Queue>arn:minio:sqs::_:webhook</Queue><Event>s3:ObjectCreated:*</Event>';
    await createBucket(server, 'files', {
      '?notification': `<NotificationConfiguration><QueueConfiguration>${rule}</QueueConfiguration></NotificationConfiguration>`,
    });
    await server.status(ROOT, 'PUT', '/files/forwarded', { body: CONTENT, headers: FORWARDING_HEADERS[0]! });
    const addresses = (): string[] =>
      records
        .filter((record) => record.includes('"forwarded"'))
        .flatMap((record) => record.match(/(?<="(?:remotehost|sourceIPAddress)":")[^"]*/g) ?? []);
    await expect.poll(addresses).toEqual([logged, logged]);
  },
);

it('the front ends in this test include every listener of the server', () => {
  expect(sourcesMatching('src/server', /\b(?:listen\(\{|bind\(server)/)).toEqual([
    'main/endpoints/console.ts',
    'main/endpoints/front-ends.ts',
    'main/workers/start-listening.ts',
    'sftp/ssh/listener.ts',
  ]);
});
