import {
  accessKeyChange,
  accessKeyFlags,
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  mayRevoke,
} from '../../../../src/cli/framework/index.js';

export default class AdminUserSvcacctEdit extends AdminCommand<typeof AdminUserSvcacctEdit> {
  static override summary = 'Edit a service account (access key).';
  static override description = `Properties that you do not specify are unchanged. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:user:svcacct:set'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override flags = accessKeyFlags;
  static override examples = [
    {
      description: 'Rotate the secret key, with a prompt for the new value.',
      command: '<%= config.bin %> admin user svcacct edit local J123C4ZXEQN8RK6ND35I --secret-key-file -',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    const change = await accessKeyChange(this.flags);
    await this.revoking(
      target,
      async ({ accessKeys }) => {
        await accessKeys.edit(key, change).catch(failWith('Unable to edit the service account.'));
        this.say({ status: 'success', accessKey: key }, `Edited service account \`${key}\` successfully.`);
      },
      { only: () => mayRevoke(change) },
    );
  }
}
