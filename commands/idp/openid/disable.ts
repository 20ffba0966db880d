import { AdminCommand, enableProvider, EXIT_HELP, providerArguments } from '../../../src/cli/framework/index.js';

export default class IdpOpenidDisable extends AdminCommand<typeof IdpOpenidDisable> {
  static override summary = 'Disable an OpenID provider and keep its configuration.';
  static override description = EXIT_HELP;
  static override args = providerArguments.openid;
  static override examples = [
    { description: 'Disable a provider.', command: '<%= config.bin %> idp openid disable local dex' },
  ];

  async run(): Promise<void> {
    await enableProvider(this, 'openid', false);
  }
}
