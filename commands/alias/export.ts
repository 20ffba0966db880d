import { aliasDocument } from '../../src/shared/client/index.js';
import { argument, EXIT_HELP, MtsCommand, unknownAlias } from '../../src/cli/framework/index.js';

export default class AliasExport extends MtsCommand<typeof AliasExport> {
  static override summary = 'Export an alias as JSON.';
  static override description = `The output includes the secret key. Use \`alias import\` to load it. ${EXIT_HELP}`;
  static override hiddenAliases = ['alias:e'];
  static override args = { alias: argument('alias name') };
  static override examples = [
    { description: 'Save an alias.', command: '<%= config.bin %> alias export mine > mine.json' },
  ];

  async run(): Promise<void> {
    const [name = ''] = await this.given();
    const alias = this.session.aliases.find(name);
    if (alias === undefined) throw unknownAlias(name);
    this.print(JSON.stringify(aliasDocument(alias)));
  }
}
