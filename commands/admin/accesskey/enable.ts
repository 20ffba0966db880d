import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminAccesskeyEnable extends AdminCommand<typeof AdminAccesskeyEnable> {
  static override summary = 'Enable an access key (service account).';
  static override description = EXIT_HELP;
  static override aliases = ['idp:ldap:accesskey:enable', 'idp:openid:accesskey:enable'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override examples = [
    {
      description: 'Enable an access key.',
      command: '<%= config.bin %> admin accesskey enable local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    const { accessKeys } = await this.identities(target);
    await accessKeys.edit(key, { newStatus: 'on' }).catch(failWith('Unable to enable the access key.'));
    this.say({ status: 'success', accessKey: key }, `Successfully enabled access key \`${key}\`.`);
  }
}
