import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminAccesskeyRemove extends AdminCommand<typeof AdminAccesskeyRemove> {
  static override summary = 'Remove an access key (service account).';
  static override description = EXIT_HELP;
  static override aliases = ['idp:ldap:accesskey:remove', 'idp:openid:accesskey:remove'];
  static override hiddenAliases = ['admin:accesskey:rm', 'idp:ldap:accesskey:rm', 'idp:openid:accesskey:rm'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override examples = [
    {
      description: 'Remove an access key.',
      command: '<%= config.bin %> admin accesskey remove local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    await this.revoking(target, async ({ accessKeys }) => {
      await accessKeys.remove(key).catch(failWith('Unable to remove the access key.'));
      this.say({ status: 'success', accessKey: key }, `Successfully removed access key \`${key}\`.`);
    });
  }
}
