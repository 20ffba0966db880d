import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminUserSvcacctRemove extends AdminCommand<typeof AdminUserSvcacctRemove> {
  static override summary = 'Remove a service account (access key).';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['admin:user:svcacct:rm'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override examples = [
    {
      description: 'Remove an access key.',
      command: '<%= config.bin %> admin user svcacct remove local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    await this.revoking(target, async ({ accessKeys }) => {
      await accessKeys.remove(key).catch(failWith('Unable to remove the service account.'));
      this.say({ status: 'success', accessKey: key }, `Removed service account \`${key}\` successfully.`);
    });
  }
}
