import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminPolicyList extends AdminCommand<typeof AdminPolicyList> {
  static override summary = 'List IAM policies.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['admin:policy:ls'];
  static override args = {
    target: defaultAlias(),
  };
  static override examples = [
    { description: 'List all policies.', command: '<%= config.bin %> admin policy list local' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { policies } = await this.identities(target);
    for (const policy of await policies.list().catch(failWith('Unable to list policies.')))
      this.say({ status: 'success', policy, policyInfo: { PolicyName: '', Policy: null }, isGroup: false }, policy);
    this.sayIfEmpty('No policies.');
  }
}
