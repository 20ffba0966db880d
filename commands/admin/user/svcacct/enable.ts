import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminUserSvcacctEnable extends AdminCommand<typeof AdminUserSvcacctEnable> {
  static override summary = 'Enable a service account (access key).';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override examples = [
    {
      description: 'Enable an access key.',
      command: '<%= config.bin %> admin user svcacct enable local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    const { accessKeys } = await this.identities(target);
    await accessKeys.edit(key, { newStatus: 'on' }).catch(failWith('Unable to enable the service account.'));
    this.say({ status: 'success', accessKey: key }, `Enabled service account \`${key}\` successfully.`);
  }
}
