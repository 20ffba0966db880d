import {
  AdminCommand,
  argument,
  defaultAlias,
  EXIT_HELP,
  failWith,
  keyChoice,
  keyListFlags,
} from '../../../../src/cli/framework/index.js';
import { byName, keysOfUserBlock, keysOfUserObject } from '../../../../src/cli/views/index.js';

export default class IdpLdapAccesskeyList extends AdminCommand<typeof IdpLdapAccesskeyList> {
  static override summary = 'List the access keys of LDAP users.';
  static override description = `Lists the access keys of all users, or only your own if you lack permission to list other users. ${EXIT_HELP}`;
  static override hiddenAliases = ['idp:ldap:accesskey:ls'];
  static override args = {
    target: defaultAlias(['all', 'self', 'users-only', 'temp-only', 'svcacc-only']),
    user: argument('list access keys of these distinguished names only', 'optional list'),
  };
  static override flags = keyListFlags;
  static override examples = [
    { description: 'List all access keys.', command: '<%= config.bin %> idp ldap accesskey list local' },
  ];

  async run(): Promise<void> {
    const [target = '', ...names] = await this.given();
    const { accessKeys } = await this.identities(target);
    const keys = await accessKeys
      .list(...keyChoice(names, this.flags), 'ldap')
      .catch(failWith('Unable to list access keys.'));
    for (const [user, ofUser] of Object.entries(keys).sort(byName))
      this.say({ ...keysOfUserObject(user, ofUser), ldap: true }, keysOfUserBlock('DN', user, ofUser, Date.now()));
    this.sayIfEmpty('No access keys.');
  }
}
