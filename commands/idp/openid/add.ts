import {
  AdminCommand,
  configureProvider,
  EXIT_HELP,
  providerFlags,
  providerSettings,
} from '../../../src/cli/framework/index.js';

export default class IdpOpenidAdd extends AdminCommand<typeof IdpOpenidAdd> {
  static override summary = 'Add an OpenID identity provider configuration.';
  static override description = EXIT_HELP;
  static override args = providerSettings.openid;
  static override flags = providerFlags;
  static override examples = [
    {
      description: 'Add a provider, reading client_secret=... from a file.',
      command:
        '<%= config.bin %> idp openid add local dex config_url=https://id.example.com/.well-known/openid-configuration client_id=minio --file secret.txt',
    },
  ];

  async run(): Promise<void> {
    await configureProvider(this, 'openid', 'add', this.flags.file);
  }
}
