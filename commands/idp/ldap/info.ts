import { AdminCommand, defaultAlias, EXIT_HELP, showProvider } from '../../../src/cli/framework/index.js';

export default class IdpLdapInfo extends AdminCommand<typeof IdpLdapInfo> {
  static override summary = 'Show the LDAP configuration.';
  static override description = EXIT_HELP;
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'Show the LDAP settings.', command: '<%= config.bin %> idp ldap info local' },
  ];

  async run(): Promise<void> {
    await showProvider(this, 'ldap');
  }
}
