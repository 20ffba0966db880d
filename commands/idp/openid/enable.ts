import { EXIT_HELP, providerArguments, ProviderCommand } from '../../../src/cli/framework/index.js';

export default class IdpOpenidEnable extends ProviderCommand<typeof IdpOpenidEnable> {
  static override summary = 'Enable an OpenID provider.';
  static override description = EXIT_HELP;
  static override args = providerArguments.openid;
  static override examples = [
    { description: 'Enable a provider.', command: '<%= config.bin %> idp openid enable local dex' },
  ];

  async run(): Promise<void> {
    await this.enable('openid', true);
  }
}
