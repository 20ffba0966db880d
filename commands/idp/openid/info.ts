import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  providerArguments,
  showProvider,
} from '../../../src/cli/framework/index.js';

export default class IdpOpenidInfo extends AdminCommand<typeof IdpOpenidInfo> {
  static override summary = 'Show the configuration of an OpenID provider.';
  static override description = EXIT_HELP;
  static override args = { ...providerArguments.openid, target: defaultAlias() };
  static override examples = [
    { description: 'Show the settings of a provider.', command: '<%= config.bin %> idp openid info local dex' },
  ];

  async run(): Promise<void> {
    await showProvider(this, 'openid');
  }
}
