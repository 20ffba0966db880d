// @module-tag system
/**
 * An administrator configures LDAP on a running server. After a restart, every request worker authenticates its users.
 */
import { buffer } from 'node:stream/consumers';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { S3Connection } from '../../src/shared/client/s3-connection.js';
import { unsealPayload } from '../../src/shared/encoding/index.js';
import { LdapServer } from '../support/services/ldap-server.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';

const valueOf = (xml: string, name: string): string => new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1] ?? '';

async function keysOfUser(url: string, userDN: string): Promise<unknown> {
  const keys = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  const connection = new S3Connection({ name: 'srv', url, ...keys, api: 's3v4', path: 'auto', source: '' });
  const plainPath = '/minio/admin/v3/idp/ldap/list-access-keys';
  const sealed = await buffer((await connection.request({ method: 'GET', plainPath, query: { userDN } })).body);
  connection.transport.close();
  return JSON.parse((await unsealPayload(SECRET_KEY, sealed)).toString());
}

it('authenticates the users of a directory configured with mts idp', async () => {
  using folder = temporaryFolder('outsiders');
  await using ldap = await LdapServer.start();
  await using server = await ServerProcess.start([`${folder}/drive`], { MINIO_CI_CD: 'on', MTS_REQUEST_WORKERS: '2' });
  const signIn = async (password: string): Promise<string> => {
    const form = {
      Version: '2011-06-15',
      Action: 'AssumeRoleWithLDAPIdentity',
      LDAPUsername: 'ada',
      LDAPPassword: password,
    };
    const response = await fetch(server.url, {
      method: 'POST',
      body: new URLSearchParams(form),
      // Each connection may come to another worker.
      headers: { connection: 'close' },
    });
    return response.text();
  };

  expect(await signIn('ada-secret')).toContain('has no LDAP directory configured');
  await server.mts(
    'idp',
    'ldap',
    'add',
    'srv',
    ...Object.entries(ldap.settings).map(([key, value]) => `${key}=${value}`),
  );
  await server.end();
  await server.start();
  await server.mts(
    'idp',
    'ldap',
    'policy',
    'attach',
    'srv',
    'readwrite',
    '--group',
    'cn=readers,ou=groups,dc=example,dc=org',
  );
  for (let times = 0; times < 6; times++) {
    const xml = await signIn('ada-secret');
    const client = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      maxAttempts: 1,
      credentials: {
        accessKeyId: valueOf(xml, 'AccessKeyId'),
        secretAccessKey: valueOf(xml, 'SecretAccessKey'),
        sessionToken: valueOf(xml, 'SessionToken'),
      },
    });
    expect((await client.send(new ListBucketsCommand())).$metadata.httpStatusCode, xml).toBe(200);
    if (times === 0)
      expect(await keysOfUser(server.url, 'ada')).toMatchObject({
        serviceAccounts: null,
        stsKeys: [{ accessKey: valueOf(xml, 'AccessKeyId') }],
      });
    if (times === 5) {
      await server.mts('idp', 'ldap', 'accesskey', 'sts-revoke', 'srv', 'ada', '--all');
      await expect(client.send(new ListBucketsCommand())).rejects.toThrow('does not exist');
    }
    client.destroy();
  }
  expect(await signIn('eve-secret')).toContain('The user name or password is incorrect');
  // A request worker's log line arrives later, because it passes through the node's main process.
  await expect.poll(() => server.output, { timeout: 10_000 }).toContain('the bind failed for uid=ada');
  expect(server.output).not.toMatch(/(?:ada|eve|reader)-secret/);
});
