import { AdminCommand, enableProvider, EXIT_HELP, providerArguments } from '../../../src/cli/framework/index.js';

export default class IdpLdapDisable extends AdminCommand<typeof IdpLdapDisable> {
  static override summary = 'Disable LDAP authentication and keep its configuration.';
  static override description = EXIT_HELP;
  static override args = providerArguments.ldap;
  static override examples = [
    { description: 'Disable LDAP authentication.', command: '<%= config.bin %> idp ldap disable local' },
  ];

  async run(): Promise<void> {
    await enableProvider(this, 'ldap', false);
  }
}
