import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminUserDisable extends AdminCommand<typeof AdminUserDisable> {
  static override summary = 'Disable a user.';
  static override description = `The user's access keys are also rejected. Nothing is removed. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    { description: 'Disable a user.', command: '<%= config.bin %> admin user disable local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    await this.revoking(
      target,
      async ({ users }) => {
        await users.setStatus(user, 'disabled').catch(failWith('Unable to disable the user.'));
        this.say({ status: 'success', accessKey: user }, `Disabled user \`${user}\` successfully.`);
      },
      { isDisabling: true },
    );
  }
}
