import { Flags } from '@oclif/core';
import { loadIdentities, parseEndpoint } from '../../../../src/shared/client/index.js';
import {
  argument,
  prompt,
  EXIT_HELP,
  failWith,
  MtsCommand,
  newAccessKey,
  newAccessKeyFlags,
} from '../../../../src/cli/framework/index.js';
import { newAccessKeyBlock, newAccessKeyObject } from '../../../../src/cli/views/index.js';

export default class IdpLdapAccesskeyCreateWithLogin extends MtsCommand<typeof IdpLdapAccesskeyCreateWithLogin> {
  static override summary = 'Create an access key by logging in with an LDAP user name and password.';
  static override description = `No alias is required. The secret key is shown only once. ${EXIT_HELP}`;
  static override args = {
    url: argument('http(s)://host[:port] of the server'),
  };
  static override flags = {
    ...newAccessKeyFlags,
    'ldap-username': Flags.string({ description: 'LDAP user name; prompted for if omitted' }),
    'ldap-password': Flags.string({
      description: 'LDAP password; if omitted, it is prompted for or read from standard input',
    }),
  };
  static override examples = [
    {
      description: 'Create an access key, with prompts for the user name and password.',
      command: '<%= config.bin %> idp ldap accesskey create-with-login https://s3.example.com',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const key = await newAccessKey(this.flags);
    const { Identities, ldapLogin } = await loadIdentities();
    const [username = '', password = ''] = await this.#login();
    const nobody = { name: '', url: parseEndpoint(url), accessKey: '', secretKey: '', source: '' };
    const alias = { ...nobody, api: 's3v4', path: 'auto' } as const;
    const credentials = await ldapLogin(this.session.s3Of(alias), username, password).catch(
      failWith('Unable to log in.'),
    );
    const { accessKeys } = new Identities(this.session.s3Of({ ...alias, ...credentials }));
    const made = await accessKeys.create(key, 'ldap').catch(failWith('Unable to add the access key.'));
    this.say(newAccessKeyObject(made, key), newAccessKeyBlock(made, key));
  }

  /** Prompts for missing credentials. */
  async #login(): Promise<string[]> {
    const { 'ldap-username': username, 'ldap-password': password } = this.flags;
    const answers = await prompt([
      ...(username === undefined ? [{ type: 'input', message: 'Enter LDAP Username:' } as const] : []),
      ...(password === undefined ? [{ type: 'password', message: 'Enter LDAP Password:' } as const] : []),
    ]);
    return [username ?? answers.shift() ?? '', password ?? answers.shift() ?? ''];
  }
}
