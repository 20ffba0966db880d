import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminAccesskeyDisable extends AdminCommand<typeof AdminAccesskeyDisable> {
  static override summary = 'Disable an access key (service account).';
  static override description = EXIT_HELP;
  static override aliases = ['idp:ldap:accesskey:disable', 'idp:openid:accesskey:disable'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override examples = [
    {
      description: 'Disable an access key.',
      command: '<%= config.bin %> admin accesskey disable local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    await this.revoking(
      target,
      async ({ accessKeys }) => {
        await accessKeys.edit(key, { newStatus: 'off' }).catch(failWith('Unable to disable the access key.'));
        this.say({ status: 'success', accessKey: key }, `Successfully disabled access key \`${key}\`.`);
      },
      { isDisabling: true },
    );
  }
}
