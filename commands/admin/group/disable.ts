import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminGroupDisable extends AdminCommand<typeof AdminGroupDisable> {
  static override summary = 'Disable a group, so that its policies no longer apply to its members.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    group: argument('group name'),
  };
  static override examples = [
    { description: 'Disable a group.', command: '<%= config.bin %> admin group disable local staff' },
  ];

  async run(): Promise<void> {
    const [target = '', group = ''] = await this.given();
    await this.revoking(target, async ({ groups }) => {
      await groups.setStatus(group, 'disabled').catch(failWith('Unable to disable the group.'));
      this.say(
        { status: 'success', groupName: group, groupStatus: 'disabled' },
        `Disabled group \`${group}\` successfully.`,
      );
    });
  }
}
