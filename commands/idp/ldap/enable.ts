import { AdminCommand, enableProvider, EXIT_HELP, providerArguments } from '../../../src/cli/framework/index.js';

export default class IdpLdapEnable extends AdminCommand<typeof IdpLdapEnable> {
  static override summary = 'Enable LDAP authentication.';
  static override description = EXIT_HELP;
  static override args = providerArguments.ldap;
  static override examples = [
    { description: 'Enable LDAP authentication.', command: '<%= config.bin %> idp ldap enable local' },
  ];

  async run(): Promise<void> {
    await enableProvider(this, 'ldap', true);
  }
}
