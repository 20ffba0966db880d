import {
  AdminCommand,
  configureProvider,
  EXIT_HELP,
  providerFlags,
  providerSettings,
} from '../../../src/cli/framework/index.js';

export default class IdpLdapUpdate extends AdminCommand<typeof IdpLdapUpdate> {
  static override summary = 'Update the LDAP configuration.';
  static override description = `Settings that you do not specify are unchanged. ${EXIT_HELP}`;
  static override args = providerSettings.ldap;
  static override flags = providerFlags;
  static override examples = [
    { description: 'Change one setting.', command: '<%= config.bin %> idp ldap update local server_insecure=off' },
  ];

  async run(): Promise<void> {
    await configureProvider(this, 'ldap', 'update', this.flags.file);
  }
}
