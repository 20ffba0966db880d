import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  holderFlags,
  policyHolder,
} from '../../../src/cli/framework/index.js';
import { policyChangeObject, policyChangeText } from '../../../src/cli/views/index.js';

export default class AdminPolicyAttach extends AdminCommand<typeof AdminPolicyAttach> {
  static override summary = 'Attach policies to a user or group.';
  static override description = `Policies that are already attached remain attached. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    policy: argument('one or more policies', 'list'),
  };
  static override flags = holderFlags;
  static override examples = [
    {
      description: 'Grant a user read and write access to all buckets.',
      command: '<%= config.bin %> admin policy attach local readwrite --user alice',
    },
    {
      description: 'Attach a custom policy to a group.',
      command: '<%= config.bin %> admin policy attach local backup --group staff',
    },
  ];

  async run(): Promise<void> {
    const [target = '', ...names] = await this.given();
    const holder = policyHolder(this.flags);
    await this.revoking(
      target,
      async ({ policies }) => {
        const change = await policies.attach(names, holder).catch(failWith('Unable to attach the policy.'));
        this.say(policyChangeObject(change, holder), policyChangeText(change, holder));
      },
      { only: ({ policies }) => policies.haveDenial(names) },
    );
  }
}
