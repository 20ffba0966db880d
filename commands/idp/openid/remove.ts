import { AdminCommand, EXIT_HELP, providerArguments, removeProvider } from '../../../src/cli/framework/index.js';

export default class IdpOpenidRemove extends AdminCommand<typeof IdpOpenidRemove> {
  static override summary = 'Remove an OpenID provider configuration.';
  static override description =
    "The provider's users can no longer authenticate. For a reversible alternative, use `idp openid disable`. " +
    `${EXIT_HELP}`;
  static override hiddenAliases = ['idp:openid:rm'];
  static override args = providerArguments.openid;
  static override examples = [
    { description: 'Remove a provider.', command: '<%= config.bin %> idp openid remove local dex' },
  ];

  async run(): Promise<void> {
    await removeProvider(this, 'openid');
  }
}
