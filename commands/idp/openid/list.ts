import { AdminCommand, defaultAlias, EXIT_HELP, listProviders } from '../../../src/cli/framework/index.js';

export default class IdpOpenidList extends AdminCommand<typeof IdpOpenidList> {
  static override summary = 'List OpenID provider configurations.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['idp:openid:ls'];
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'List all providers.', command: '<%= config.bin %> idp openid list local' },
  ];

  async run(): Promise<void> {
    await listProviders(this, 'openid');
  }
}
