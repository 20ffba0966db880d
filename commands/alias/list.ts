import { argument, EXIT_HELP, MtsCommand, unknownAlias } from '../../src/cli/framework/index.js';
import { aliasBlock, aliasObject, withoutSecrets } from '../../src/cli/views/index.js';

export default class AliasList extends MtsCommand<typeof AliasList> {
  static override summary = 'List aliases.';
  static override description = `The list includes aliases defined by MC_HOST_* environment variables. Secret keys are shown only with --json. ${EXIT_HELP}`;
  static override hiddenAliases = ['alias:ls'];
  static override args = { alias: argument('show only this alias', 'optional') };
  static override examples = [{ description: 'List all aliases.', command: '<%= config.bin %> alias list' }];

  async run(): Promise<void> {
    const [wanted] = await this.given();
    const name = wanted?.replace(/\/$/, '');
    const aliases = this.session.aliases.list().filter((alias) => name === undefined || alias.name === name);
    if (name !== undefined && aliases.length === 0) throw unknownAlias(name);
    for (const alias of aliases) this.say(aliasObject(alias, true), aliasBlock(withoutSecrets(alias)));
    this.sayIfEmpty('No aliases.');
  }
}
