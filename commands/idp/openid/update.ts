import {
  AdminCommand,
  configureProvider,
  EXIT_HELP,
  providerFlags,
  providerSettings,
} from '../../../src/cli/framework/index.js';

export default class IdpOpenidUpdate extends AdminCommand<typeof IdpOpenidUpdate> {
  static override summary = 'Update the configuration of an OpenID provider.';
  static override description = `Settings that you do not specify are unchanged. ${EXIT_HELP}`;
  static override args = providerSettings.openid;
  static override flags = providerFlags;
  static override examples = [
    {
      description: 'Change one setting.',
      command: '<%= config.bin %> idp openid update local dex scopes=openid,groups',
    },
  ];

  async run(): Promise<void> {
    await configureProvider(this, 'openid', 'update', this.flags.file);
  }
}
