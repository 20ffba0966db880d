import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminUserEnable extends AdminCommand<typeof AdminUserEnable> {
  static override summary = 'Enable a user.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    { description: 'Enable a user.', command: '<%= config.bin %> admin user enable local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    const { users } = await this.identities(target);
    await users.enable(user, this.peerWait).catch(failWith('Unable to enable the user.'));
    this.say({ status: 'success', accessKey: user }, `Enabled user \`${user}\` successfully.`);
  }
}
