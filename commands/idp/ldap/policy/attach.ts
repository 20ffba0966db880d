import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  holderFlags,
  policyHolder,
} from '../../../../src/cli/framework/index.js';
import { policyChangeObject, policyChangeText } from '../../../../src/cli/views/index.js';

export default class IdpLdapPolicyAttach extends AdminCommand<typeof IdpLdapPolicyAttach> {
  static override summary = 'Attach policies to an LDAP user or group.';
  static override description = `Specify users and groups by distinguished name (DN). Users can also be specified by login name. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    policy: argument('one or more policies', 'list'),
  };
  static override flags = holderFlags;
  static override examples = [
    {
      description: 'Grant a user read and write access to all buckets.',
      command: '<%= config.bin %> idp ldap policy attach local readwrite --user uid=alice,ou=people,dc=example,dc=com',
    },
  ];

  async run(): Promise<void> {
    const [target = '', ...names] = await this.given();
    const holder = policyHolder(this.flags);
    await this.revoking(
      target,
      async ({ policies }) => {
        const change = await policies.attach(names, holder, 'ldap').catch(failWith('Unable to attach the policy.'));
        this.say(policyChangeObject(change, holder), policyChangeText(change, holder));
      },
      { only: ({ policies }) => policies.haveDenial(names) },
    );
  }
}
