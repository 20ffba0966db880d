import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  userBlock,
  userObject,
} from '../../../src/cli/framework/index.js';

export default class AdminUserInfo extends AdminCommand<typeof AdminUserInfo> {
  static override summary = "Show a user's status, policies and groups.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    { description: 'Show a user.', command: '<%= config.bin %> admin user info local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    const { users, groups } = await this.identities(target);
    const info = await users.info(user).catch(failWith('Unable to get user info.'));
    const policies = this.flags.json ? await groups.policies(info.memberOf ?? []) : new Map();
    this.say(userObject(user, info, policies), userBlock(user, info));
  }
}
