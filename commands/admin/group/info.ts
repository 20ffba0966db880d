import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { groupBlock, groupObject } from '../../../src/cli/views/index.js';

export default class AdminGroupInfo extends AdminCommand<typeof AdminGroupInfo> {
  static override summary = "Show a group's members and policies.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    group: argument('group name'),
  };
  static override examples = [
    { description: 'Show the members of a group.', command: '<%= config.bin %> admin group info local staff' },
  ];

  async run(): Promise<void> {
    const [target = '', group = ''] = await this.given();
    const { groups } = await this.identities(target);
    const info = await groups.info(group).catch(failWith('Unable to fetch group info.'));
    this.say(groupObject(info), groupBlock(info));
  }
}
