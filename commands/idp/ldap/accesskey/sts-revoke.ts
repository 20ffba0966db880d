import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  revokedType,
  revokeFlags,
} from '../../../../src/cli/framework/index.js';
import { revokedObject, revokedText } from '../../../../src/cli/views/index.js';

export default class IdpLdapAccesskeyStsRevoke extends AdminCommand<typeof IdpLdapAccesskeyStsRevoke> {
  static override summary = "Revoke an LDAP user's temporary (STS) credentials.";
  static override description =
    'Requests signed with the revoked credentials are rejected immediately. Permanent access keys are not ' +
    `affected. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user whose credentials to revoke; omit with --self', 'optional'),
  };
  static override flags = revokeFlags;
  static override examples = [
    {
      description: 'Revoke all temporary credentials of a user.',
      command: '<%= config.bin %> idp ldap accesskey sts-revoke local alice --all',
    },
  ];

  async run(): Promise<void> {
    const [target = '', user] = await this.givenNonEmpty();
    const tokenType = revokedType(user, this.flags);
    const identities = await this.identities(target);
    await identities.accessKeys
      .revokeTemporary(user, tokenType, 'ldap')
      .catch(failWith('Unable to revoke temporary credentials.'));
    this.say(revokedObject(user, tokenType), revokedText(user, tokenType));
    await this.warnOfPeers(identities);
  }
}
