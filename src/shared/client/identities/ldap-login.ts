/** Obtains temporary credentials with an LDAP user name and password. */
import { readText } from '../body.js';
import type { S3 } from '../s3.js';
import type { Credentials } from '../sign.js';
import { child, parseResponse, textOf } from '../xml.js';

/** @param s3 a client without credentials */
export async function ldapLogin(s3: S3, username: string, password: string): Promise<Credentials> {
  const form = new URLSearchParams({
    Action: 'AssumeRoleWithLDAPIdentity',
    Version: '2011-06-15',
    LDAPUsername: username,
    LDAPPassword: password,
  });
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  const answer = await s3.request({ method: 'POST', headers, body: Buffer.from(form.toString()) });
  const result = child(parseResponse(await readText(answer.body)), 'AssumeRoleWithLDAPIdentityResult');
  const credentials = child(result, 'Credentials');
  return {
    accessKey: textOf(credentials, 'AccessKeyId'),
    secretKey: textOf(credentials, 'SecretAccessKey'),
    sessionToken: textOf(credentials, 'SessionToken'),
  };
}
