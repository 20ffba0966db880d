import { AdminCommand, argument, EXIT_HELP, Failure, failWith } from '../../../src/cli/framework/index.js';

export default class AdminUserPolicy extends AdminCommand<typeof AdminUserPolicy> {
  static override summary = "Show a user's policies merged into one policy document.";
  static override description = `Policies inherited from groups are not included. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    { description: "Show a user's permissions.", command: '<%= config.bin %> admin user policy local alice | jq' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    const { users, policies } = await this.identities(target);
    const { policyName = '' } = await users.info(user).catch(failWith('Unable to get user info.'));
    const names = policyName.split(',').filter((name) => name !== '');
    if (names.length === 0)
      throw new Failure(`No policy is attached to \`${user}\`.`, new Error('Group policies are not included'));
    const merged = await policies.merged(names).catch(failWith('Unable to fetch the policies.'));
    this.document(merged);
  }
}
