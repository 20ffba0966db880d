import { UsageError } from '../../../src/shared/base/index.js';
import { isS3Error, type Groups } from '../../../src/shared/client/index.js';
import { AdminCommand, argument, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';

export default class AdminGroupRemove extends AdminCommand<typeof AdminGroupRemove> {
  static override summary = 'Remove users from a group, or remove an empty group.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['admin:group:rm'];
  static override args = {
    target: argument('ALIAS'),
    group: argument('group name'),
    user: argument('users to remove; omit to remove the group itself', 'optional list'),
  };
  static override examples = [
    { description: 'Remove one member.', command: '<%= config.bin %> admin group remove local staff bob' },
    { description: 'Remove an empty group.', command: '<%= config.bin %> admin group remove local staff' },
  ];

  async run(): Promise<void> {
    const [target = '', group = '', ...members] = await this.given();
    await this.revoking(target, async ({ groups }) => {
      await groups.remove(group, members).catch(async (error: unknown) => {
        throw new Failure('Unable to remove from the group.', await this.#explained(error, groups, group));
      });
      this.say(
        { status: 'success', groupName: group, ...(members.length > 0 && { members }) },
        members.length > 0
          ? `Removed members {${members.join(',')}} from group ${group} successfully.`
          : `Removed group ${group} successfully.`,
      );
    });
  }

  async #explained(error: unknown, groups: Groups, group: string): Promise<unknown> {
    if (!isS3Error(error, 'XMinioAdminGroupNotEmpty')) return error;
    const members = (await groups.info(group)).members ?? [];
    return new UsageError(
      `\`${group}\` still has members: ${members.join(', ')}.`,
      `Remove the members first: \`mts admin group remove ALIAS ${group} ${members.join(' ')}\`.`,
    );
  }
}
