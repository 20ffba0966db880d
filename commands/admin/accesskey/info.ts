import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { accessKeyBlock, accessKeyObject } from '../../../src/cli/views/index.js';

export default class AdminAccesskeyInfo extends AdminCommand<typeof AdminAccesskeyInfo> {
  static override summary = 'Show the parent user, policy and expiry of access keys.';
  static override description = EXIT_HELP;
  static override aliases = ['idp:ldap:accesskey:info', 'idp:openid:accesskey:info'];
  static override args = {
    target: argument('ALIAS'),
    key: argument('one or more access keys', 'list'),
  };
  static override examples = [
    {
      description: 'Find the parent user of an access key.',
      command: '<%= config.bin %> admin accesskey info local J123C4ZXEQN8RK6ND35I',
    },
  ];

  async run(): Promise<void> {
    const [target = '', ...keys] = await this.given();
    const { accessKeys } = await this.identities(target);
    for (const key of keys) {
      const info = await accessKeys.info(key).catch(failWith(`Unable to get info for access key \`${key}\`.`));
      this.say(accessKeyObject(key, info), accessKeyBlock(key, info, Date.now()));
    }
  }
}
