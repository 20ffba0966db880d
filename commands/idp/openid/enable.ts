import { AdminCommand, enableProvider, EXIT_HELP, providerArguments } from '../../../src/cli/framework/index.js';

export default class IdpOpenidEnable extends AdminCommand<typeof IdpOpenidEnable> {
  static override summary = 'Enable an OpenID provider.';
  static override description = EXIT_HELP;
  static override args = providerArguments.openid;
  static override examples = [
    { description: 'Enable a provider.', command: '<%= config.bin %> idp openid enable local dex' },
  ];

  async run(): Promise<void> {
    await enableProvider(this, 'openid', true);
  }
}
