// @module-tag system
/** `mts apply` with the credentials of an OpenID role, whose policies only the server's settings name. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { policyOf, statement } from '../shared/provision/file-of.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { OpenIdProvider } from '../support/services/openid-provider.js';
import { until } from '../support/wait.js';

it("narrows another administrative policy, but not the role's own", async () => {
  using folder = temporaryFolder('apply-role');
  await using provider = await OpenIdProvider.start({ ada: {} }, ['staff']);
  await using server = await ServerProcess.start([join(String(folder), 'drive')], {
    MINIO_CI_CD: '1',
    MINIO_IDENTITY_OPENID_CONFIG_URL: provider.settingsUrl,
    MINIO_IDENTITY_OPENID_CLIENT_ID: 'staff',
    MINIO_IDENTITY_OPENID_ROLE_POLICY: 'consoleAdmin',
  });
  const body = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    WebIdentityToken: (await provider.signIn('ada', 'staff')).token,
    RoleArn: `arn:minio:iam:::role/${createHash('sha1').update('staff').digest('base64url')}`,
  });
  let xml = '';
  await until(async () =>
    (xml = await (await fetch(server.url, { method: 'POST', body })).text()).includes('<SessionToken>'),
  );
  const keys = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map(
    (name) => new RegExp(`<${name}>([^<]*)`).exec(xml)?.[1],
  );
  const apply = (name: string, action: string): Promise<Ended> => {
    const path = join(String(folder), 'file');
    writeFileSync(path, JSON.stringify({ policies: [{ name, policy: policyOf(statement('Allow', action)) }] }));
    return runMts(['apply', 't', path], { MC_HOST_t: server.url.replace('//', `//${keys.join(':')}@`) });
  };

  for (const action of ['admin:*', 'admin:ListUsers'])
    expect(await apply('helpdesk', action)).toMatchObject({ code: 0, stderr: '' });
  expect((await apply('consoleAdmin', 'admin:ListUsers')).stderr).toContain('would lock out');
});
