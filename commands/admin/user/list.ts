import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { byName, userLine, userObject } from '../../../src/cli/views/index.js';

export default class AdminUserList extends AdminCommand<typeof AdminUserList> {
  static override summary = 'List users.';
  static override description =
    "Shows each user's status and directly attached policies. Policies inherited from groups are not shown. LDAP " +
    `users are listed if they have a policy; OpenID users are not. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:user:ls'];
  static override args = {
    target: defaultAlias(),
  };
  static override examples = [{ description: 'List all users.', command: '<%= config.bin %> admin user list local' }];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { users, groups } = await this.identities(target);
    const all = Object.entries(await users.list().catch(failWith('Unable to list users.'))).sort(byName);
    const policies = this.flags.json
      ? await groups.policies(all.flatMap(([, { memberOf = [] }]) => memberOf))
      : new Map();
    for (const [name, info] of all) this.say(userObject(name, info, policies), userLine(name, info));
    this.sayIfEmpty('No users.');
  }
}
