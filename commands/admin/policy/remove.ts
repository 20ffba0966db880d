import { UsageError } from '../../../src/shared/base/index.js';
import { isS3Error, type Policies } from '../../../src/shared/client/index.js';
import { AdminCommand, argument, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';

export default class AdminPolicyRemove extends AdminCommand<typeof AdminPolicyRemove> {
  static override summary = 'Remove an IAM policy that is not attached to any user or group.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['admin:policy:rm'];
  static override args = {
    target: argument('ALIAS'),
    policy: argument('policy name'),
  };
  static override examples = [
    { description: 'Remove a policy.', command: '<%= config.bin %> admin policy remove local backup' },
  ];

  async run(): Promise<void> {
    const [target = '', policy = ''] = await this.given();
    await this.revoking(target, async ({ policies }) => {
      await policies.remove(policy).catch(async (error: unknown) => {
        throw new Failure('Unable to remove the policy.', await this.#explained(error, policies, policy));
      });
      this.say(
        { status: 'success', policy, policyInfo: { PolicyName: '', Policy: null }, isGroup: false },
        `Removed policy \`${policy}\` successfully.`,
      );
    });
  }

  async #explained(error: unknown, policies: Policies, policy: string): Promise<unknown> {
    if (!isS3Error(error, 'XMinioIAMPolicyInUse')) return error;
    const { policyMappings = [] } = await policies.entities({ policy: [policy] });
    const holders = policyMappings.flatMap(({ users, groups }) => [
      ...(users ?? []).map((user) => `user ${user}`),
      ...(groups ?? []).map((group) => `group ${group}`),
    ]);
    return new UsageError(
      `The policy is attached to ${holders.join(', ')}.`,
      `Detach it first: \`mts admin policy detach ALIAS ${policy}\` with --user or --group.`,
    );
  }
}
