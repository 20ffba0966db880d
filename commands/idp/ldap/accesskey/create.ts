import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  newAccessKey,
  newAccessKeyFlags,
} from '../../../../src/cli/framework/index.js';
import { newAccessKeyBlock, newAccessKeyObject } from '../../../../src/cli/views/index.js';

export default class IdpLdapAccesskeyCreate extends AdminCommand<typeof IdpLdapAccesskeyCreate> {
  static override summary = 'Create an access key (service account) for an LDAP user.';
  static override description =
    'The access key inherits the permissions of its parent user. An inline policy can restrict them. The secret ' +
    `key is shown only once. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('distinguished name (DN) or login name; defaults to the current user', 'optional'),
  };
  static override flags = newAccessKeyFlags;
  static override examples = [
    {
      description: "Create an access key for a user's application.",
      command: '<%= config.bin %> idp ldap accesskey create local alice --name backup',
    },
  ];

  async run(): Promise<void> {
    const [target = '', targetUser] = await this.givenNonEmpty();
    const { accessKeys } = await this.identities(target);
    const key = await newAccessKey(this.flags);
    const made = await accessKeys
      .create({ ...key, targetUser }, 'ldap')
      .catch(failWith('Unable to add the access key.'));
    this.say(newAccessKeyObject(made, key), newAccessKeyBlock(made, key));
  }
}
