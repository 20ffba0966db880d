import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminGroupAdd extends AdminCommand<typeof AdminGroupAdd> {
  static override summary = 'Add users to a group, creating the group if needed.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    group: argument('group name'),
    user: argument('one or more users', 'list'),
  };
  static override examples = [
    {
      description: 'Create a group with two members.',
      command: '<%= config.bin %> admin group add local staff alice bob',
    },
    {
      description: 'Attach a policy to the group.',
      command: '<%= config.bin %> admin policy attach local readwrite --group staff',
    },
  ];

  async run(): Promise<void> {
    const [target = '', group = '', ...members] = await this.given();
    await this.revoking(
      target,
      async ({ groups }) => {
        await groups.add(group, members).catch(failWith('Unable to add members to the group.'));
        this.say(
          { status: 'success', groupName: group, members },
          `Added members \`${members.join(',')}\` to group \`${group}\` successfully.`,
        );
      },
      { only: (identities) => identities.restrictsMembers(group) },
    );
  }
}
