import { defaultAlias, EXIT_HELP, providerArguments, ProviderCommand } from '../../../src/cli/framework/index.js';

export default class IdpOpenidInfo extends ProviderCommand<typeof IdpOpenidInfo> {
  static override summary = 'Show the configuration of an OpenID provider.';
  static override description = EXIT_HELP;
  static override args = { ...providerArguments.openid, target: defaultAlias() };
  static override examples = [
    { description: 'Show the settings of a provider.', command: '<%= config.bin %> idp openid info local dex' },
  ];

  async run(): Promise<void> {
    await this.showProvider('openid');
  }
}
