import { AdminCommand, EXIT_HELP, providerArguments, removeProvider } from '../../../src/cli/framework/index.js';

export default class IdpLdapRemove extends AdminCommand<typeof IdpLdapRemove> {
  static override summary = 'Remove the LDAP configuration.';
  static override description = `LDAP users can no longer authenticate. For a reversible alternative, use \`idp ldap disable\`. ${EXIT_HELP}`;
  static override hiddenAliases = ['idp:ldap:rm'];
  static override args = providerArguments.ldap;
  static override examples = [
    { description: 'Remove the LDAP configuration.', command: '<%= config.bin %> idp ldap remove local' },
  ];

  async run(): Promise<void> {
    await removeProvider(this, 'ldap');
  }
}
