import { EXIT_HELP, providerArguments, ProviderCommand } from '../../../src/cli/framework/index.js';

export default class IdpLdapEnable extends ProviderCommand<typeof IdpLdapEnable> {
  static override summary = 'Enable LDAP authentication.';
  static override description = EXIT_HELP;
  static override args = providerArguments.ldap;
  static override examples = [
    { description: 'Enable LDAP authentication.', command: '<%= config.bin %> idp ldap enable local' },
  ];

  async run(): Promise<void> {
    await this.enable('ldap', true);
  }
}
