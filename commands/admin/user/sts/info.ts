import { Flags } from '@oclif/core';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { policyText, serviceAccountBlock, serviceAccountObject } from '../../../../src/cli/views/index.js';

export default class AdminUserStsInfo extends AdminCommand<typeof AdminUserStsInfo> {
  static override summary = 'Show information about temporary (STS) credentials.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    key: argument('access key of the temporary credentials'),
  };
  static override flags = { policy: Flags.boolean({ description: 'show only the session policy' }) };
  static override examples = [
    {
      description: 'Find the parent user of temporary credentials.',
      command: '<%= config.bin %> admin user sts info local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', key = ''] = await this.given();
    const { accessKeys } = await this.identities(target);
    const info = await accessKeys
      .temporary(key)
      .catch(failWith('Unable to get information about the temporary account.'));
    if (this.flags.policy) this.print(policyText(key, info));
    else this.say(serviceAccountObject(key, info), serviceAccountBlock(key, info, Date.now()));
  }
}
