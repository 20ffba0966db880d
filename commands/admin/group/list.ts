import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminGroupList extends AdminCommand<typeof AdminGroupList> {
  static override summary = 'List groups.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['admin:group:ls'];
  static override args = {
    target: defaultAlias(),
  };
  static override examples = [{ description: 'List all groups.', command: '<%= config.bin %> admin group list local' }];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { groups } = await this.identities(target);
    const names = await groups.list().catch(failWith('Unable to list groups.'));
    if (names.length === 0 && this.sayIfEmpty('No groups.')) return;
    this.say({ status: 'success', ...(names.length > 0 && { groups: names }) }, names.join('\n'));
  }
}
