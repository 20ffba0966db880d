import { AdminCommand, defaultAlias, EXIT_HELP, listProviders } from '../../../src/cli/framework/index.js';

export default class IdpLdapList extends AdminCommand<typeof IdpLdapList> {
  static override summary = 'List LDAP configurations.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['idp:ldap:ls'];
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'Check whether LDAP is configured.', command: '<%= config.bin %> idp ldap list local' },
  ];

  async run(): Promise<void> {
    await listProviders(this, 'ldap');
  }
}
