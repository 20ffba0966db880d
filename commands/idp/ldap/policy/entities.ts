import { AdminCommand, defaultAlias, entityFlags, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { entitiesText, hasMappings } from '../../../../src/cli/views/index.js';

export default class IdpLdapPolicyEntities extends AdminCommand<typeof IdpLdapPolicyEntities> {
  static override summary = 'List policy attachments for LDAP users and groups.';
  static override description = `Without flags, lists the users and groups attached to each policy. ${EXIT_HELP}`;
  static override args = {
    target: defaultAlias(['user', 'group', 'policy']),
  };
  static override flags = entityFlags;
  static override examples = [
    {
      description: 'List the users and groups that have a policy.',
      command: '<%= config.bin %> idp ldap policy entities local --policy readwrite',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { policies } = await this.identities(target);
    const result = await policies.entities(this.flags, 'ldap').catch(failWith('Unable to fetch policy attachments.'));
    if (!hasMappings(result) && this.sayIfEmpty('No policy attachments.')) return;
    this.say({ status: 'success', result }, entitiesText(result));
  }
}
