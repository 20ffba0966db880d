import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminGroupEnable extends AdminCommand<typeof AdminGroupEnable> {
  static override summary = 'Enable a group, so that its policies apply to its members.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    group: argument('group name'),
  };
  static override examples = [
    { description: 'Enable a group.', command: '<%= config.bin %> admin group enable local staff' },
  ];

  async run(): Promise<void> {
    const [target = '', group = ''] = await this.given();
    const { groups } = await this.identities(target);
    await groups.setStatus(group, 'enabled').catch(failWith('Unable to enable the group.'));
    this.say(
      { status: 'success', groupName: group, groupStatus: 'enabled' },
      `Enabled group \`${group}\` successfully.`,
    );
  }
}
