import {
  AdminCommand,
  configureProvider,
  EXIT_HELP,
  providerFlags,
  providerSettings,
} from '../../../src/cli/framework/index.js';

export default class IdpLdapAdd extends AdminCommand<typeof IdpLdapAdd> {
  static override summary = 'Add an LDAP identity provider configuration.';
  static override description = EXIT_HELP;
  static override args = providerSettings.ldap;
  static override flags = providerFlags;
  static override examples = [
    {
      description: 'Add an LDAP server, reading lookup_bind_password=... from a file.',
      command:
        '<%= config.bin %> idp ldap add local server_addr=ldap.example.com:636 lookup_bind_dn=cn=reader,dc=example,dc=com --file secret.txt',
    },
  ];

  async run(): Promise<void> {
    await configureProvider(this, 'ldap', 'add', this.flags.file);
  }
}
