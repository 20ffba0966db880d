import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { listedServiceAccount, serviceAccountTable } from '../../../../src/cli/views/index.js';

export default class AdminUserSvcacctList extends AdminCommand<typeof AdminUserSvcacctList> {
  static override summary = "List a user's service accounts (access keys).";
  static override description = EXIT_HELP;
  static override hiddenAliases = ['admin:user:svcacct:ls'];
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    {
      description: 'List the service accounts of a user.',
      command: '<%= config.bin %> admin user svcacct list local alice',
    },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    const { accessKeys } = await this.identities(target);
    const accounts = await accessKeys.ofUser(user).catch(failWith('Unable to list service accounts.'));
    if (!this.flags.json) this.print(serviceAccountTable(accounts));
    else for (const account of accounts) this.say(listedServiceAccount(account), undefined);
  }
}
