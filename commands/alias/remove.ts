import { argument, EXIT_HELP, MtsCommand, unknownAlias } from '../../src/cli/framework/index.js';

export default class AliasRemove extends MtsCommand<typeof AliasRemove> {
  static override summary = 'Remove an alias.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['alias:rm'];
  static override args = { alias: argument('alias name') };
  static override examples = [{ description: 'Remove an alias.', command: '<%= config.bin %> alias remove mine' }];

  async run(): Promise<void> {
    const [given = ''] = await this.given();
    const name = given.replace(/\/$/, '');
    if (!this.session.aliases.remove(name)) throw unknownAlias(name);
    this.say({ status: 'success', alias: name, URL: '' }, `Removed \`${name}\` successfully.`);
  }
}
