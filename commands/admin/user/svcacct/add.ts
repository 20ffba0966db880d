import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  newAccessKey,
  newAccessKeyFlags,
} from '../../../../src/cli/framework/index.js';
import { newServiceAccountBlock, newServiceAccountObject } from '../../../../src/cli/views/index.js';

export default class AdminUserSvcacctAdd extends AdminCommand<typeof AdminUserSvcacctAdd> {
  static override summary = 'Create a service account (access key) for a user.';
  static override description =
    'Equivalent to `admin accesskey create`, with the syntax of older mc versions. The secret key is shown only ' +
    `once. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override flags = newAccessKeyFlags;
  static override examples = [
    {
      description: 'Create a service account for an application.',
      command: '<%= config.bin %> admin user svcacct add local alice --name backup',
    },
  ];

  async run(): Promise<void> {
    const [target = '', targetUser = ''] = await this.givenNonEmpty();
    const { accessKeys } = await this.identities(target);
    const key = await newAccessKey(this.flags);
    const made = await accessKeys
      .create({ ...key, targetUser })
      .catch(failWith('Unable to add a new service account.'));
    this.say(newServiceAccountObject(made), newServiceAccountBlock(made));
  }
}
