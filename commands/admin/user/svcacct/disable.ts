import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminUserSvcacctDisable extends AdminCommand<typeof AdminUserSvcacctDisable> {
  static override summary = 'Disable a service account (access key).';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override examples = [
    {
      description: 'Disable an access key.',
      command: '<%= config.bin %> admin user svcacct disable local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    await this.revoking(
      target,
      async ({ accessKeys }) => {
        await accessKeys.edit(key, { newStatus: 'off' }).catch(failWith('Unable to disable the service account.'));
        this.say({ status: 'success', accessKey: key }, `Disabled service account \`${key}\` successfully.`);
      },
      { isDisabling: true },
    );
  }
}
