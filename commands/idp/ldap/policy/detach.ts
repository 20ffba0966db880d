import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  holderFlags,
  policyHolder,
} from '../../../../src/cli/framework/index.js';
import { policyChangeObject, policyChangeText } from '../../../../src/cli/views/index.js';

export default class IdpLdapPolicyDetach extends AdminCommand<typeof IdpLdapPolicyDetach> {
  static override summary = 'Detach policies from an LDAP user or group.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    policy: argument('one or more policies', 'list'),
  };
  static override flags = holderFlags;
  static override examples = [
    {
      description: 'Detach a policy from a user.',
      command: '<%= config.bin %> idp ldap policy detach local readwrite --user uid=alice,ou=people,dc=example,dc=com',
    },
  ];

  async run(): Promise<void> {
    const [target = '', ...names] = await this.given();
    const holder = policyHolder(this.flags);
    await this.revoking(target, async ({ policies }) => {
      const change = await policies.detach(names, holder, 'ldap').catch(failWith('Unable to detach the policy.'));
      this.say(policyChangeObject(change, holder), policyChangeText(change, holder));
    });
  }
}
