import { Flags } from '@oclif/core';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { policyText, serviceAccountBlock, serviceAccountObject } from '../../../../src/cli/views/index.js';

export default class AdminUserSvcacctInfo extends AdminCommand<typeof AdminUserSvcacctInfo> {
  static override summary = 'Show information about a service account (access key).';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    key: argument('the access key'),
  };
  static override flags = {
    policy: Flags.boolean({ description: 'show only the policy stored with the service account' }),
  };
  static override examples = [
    {
      description: 'Find the parent user of a service account.',
      command: '<%= config.bin %> admin user svcacct info local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    const { accessKeys } = await this.identities(target);
    const info = await accessKeys
      .serviceAccount(key)
      .catch(failWith('Unable to get information about the service account.'));
    if (this.flags.policy) this.print(policyText(key, info));
    else this.say(serviceAccountObject(key, info), serviceAccountBlock(key, info, Date.now()));
  }
}
