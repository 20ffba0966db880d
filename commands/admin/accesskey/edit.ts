import {
  accessKeyChange,
  accessKeyFlags,
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  mayRevoke,
} from '../../../src/cli/framework/index.js';

export default class AdminAccesskeyEdit extends AdminCommand<typeof AdminAccesskeyEdit> {
  static override summary = 'Edit an access key (service account).';
  static override description = `Properties that you do not specify are unchanged. ${EXIT_HELP}`;
  static override aliases = ['idp:ldap:accesskey:edit', 'idp:openid:accesskey:edit'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override flags = accessKeyFlags;
  static override examples = [
    {
      description: 'Rotate the secret key, with a prompt for the new value.',
      command: '<%= config.bin %> admin accesskey edit local J123C4ZXEQN8RK6ND35I --secret-key-file -',
    },
    {
      description: 'Set the access key to expire in 7 days.',
      command: '<%= config.bin %> admin accesskey edit local J123C4ZXEQN8RK6ND35I --expiry-duration 7d',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    const change = await accessKeyChange(this.flags);
    await this.revoking(
      target,
      async ({ accessKeys }) => {
        await accessKeys.edit(key, change).catch(failWith('Unable to edit the access key.'));
        this.say({ status: 'success', accessKey: key }, `Successfully edited access key \`${key}\`.`);
      },
      { only: () => mayRevoke(change) },
    );
  }
}
