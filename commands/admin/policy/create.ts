import { loadPolicyFile } from '../../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminPolicyCreate extends AdminCommand<typeof AdminPolicyCreate> {
  static override summary = 'Create or replace an IAM policy.';
  static override description = `Replacing a policy takes effect immediately for all users and groups that it is attached to. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    policy: argument('policy name'),
    file: argument('path to the JSON policy document'),
  };
  static override examples = [
    { description: 'Create a policy.', command: '<%= config.bin %> admin policy create local backup backup.json' },
    {
      description: 'Save an existing policy to use as a template.',
      command: '<%= config.bin %> admin policy info local readonly --policy-file backup.json',
    },
  ];

  async run(): Promise<void> {
    const [target = '', policy = '', file = ''] = await this.given();
    const { policies } = await this.identities(target);
    const { readPolicyFile } = await loadPolicyFile();
    await policies.create(policy, await readPolicyFile(file)).catch(failWith('Unable to create the policy.'));
    this.say(
      { status: 'success', policy, policyInfo: { PolicyName: '', Policy: null }, isGroup: false },
      `Created policy \`${policy}\` successfully.`,
    );
  }
}
