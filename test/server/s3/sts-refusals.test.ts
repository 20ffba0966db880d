/** The STS requests that get no credentials from a server without identity providers. */
import { expect, it } from 'vitest';

import { rawRequest, request, type RequestSpec } from '../../support/clients/requester.js';
import { AccessServer, keysOf, policyOf } from '../../support/servers/access-fixture.js';

const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::*' };
const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

it('STS issues credentials only for a complete request that a user has signed', async () => {
  const server = await AccessServer.start();
  const [ada, app] = [await server.addUser('ada', READ), keysOf('app')];
  await server.admin('PUT', 'add-service-account', { ...app, targetUser: 'ada' });
  const ask = async (
    fields: Record<string, string>,
    more: Partial<RequestSpec> | 'anonymous' = {},
  ): Promise<string> => {
    const body = new URLSearchParams({ Action: 'AssumeRole', Version: '2011-06-15', ...fields }).toString();
    const spec = { method: 'POST', target: '/', body, headers: FORM };
    const answer = await (more === 'anonymous'
      ? rawRequest(server.port, {
          ...spec,
          headers: { ...FORM, host: '127.0.0.1', 'content-length': String(body.length) },
        })
      : request(server.port, { ...spec, ...ada, service: 'sts', timeMs: Date.now(), ...more }));
    return answer.body;
  };
  const issued = await ask({});
  const [accessKey = '', secretKey = '', token = ''] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map(
    (name) => new RegExp(`<${name}>([^<]+)`).exec(issued)?.[1],
  );
  expect(token, issued).not.toBe('');
  const Policy = JSON.stringify(policyOf({ ...READ, Sid: 'x'.repeat(5000) }));
  const login = { Action: 'AssumeRoleWithLDAPIdentity', LDAPUsername: 'ada' };

  for (const [refusal, fields, more] of [
    ['AccessDenied', {}, 'anonymous'],
    ['AccessDenied', {}, { accessKey, secretKey, headers: { ...FORM, 'x-amz-security-token': token } }],
    ['AccessDenied', {}, app],
    ['AccessDenied', {}, { payloadHash: 'UNSIGNED-PAYLOAD' }],
    ['Version must be', { Version: '2012-10-17' }],
    ['is not supported', { Action: 'GetSessionToken' }],
    ['DurationSeconds must be between', { DurationSeconds: '1' }],
    ['DurationSeconds must be between', { DurationSeconds: '999999999' }],
    ['DurationSeconds must be between', { DurationSeconds: '1h' }],
    ['A session policy must not exceed', { Policy }],
    ['TokenRevokeType must not exceed', { TokenRevokeType: 'x'.repeat(257) }],
    ['LDAPPassword are required', login, 'anonymous'],
    ['has no LDAP directory', { ...login, LDAPPassword: ada.secretKey }, 'anonymous'],
    ['has no OpenID provider', { Action: 'AssumeRoleWithWebIdentity', WebIdentityToken: token }, 'anonymous'],
    ['InsecureConnection', { Action: 'AssumeRoleWithCertificate' }, 'anonymous'],
  ] as const) {
    const answer = await ask(fields, more);
    expect.soft(answer, JSON.stringify([fields, more]).slice(0, 200)).toContain(refusal);
    expect.soft(answer).not.toContain('SecretAccessKey');
  }
});
