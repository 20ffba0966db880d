import { UsageError } from '../../src/shared/base/index.js';
import { checkAliasName, parseAlias, parseEndpoint, type Alias } from '../../src/shared/client/index.js';
import { loadDocumentFile } from '../../src/cli/operations/index.js';
import { argument, EXIT_HELP, Failure, MtsCommand } from '../../src/cli/framework/index.js';
import { aliasObject, withoutSecrets } from '../../src/cli/views/index.js';

export default class AliasImport extends MtsCommand<typeof AliasImport> {
  static override summary = 'Import an alias from JSON.';
  static override description =
    'The JSON object requires url, accessKey and secretKey, and can include the other fields ' +
    `written by \`alias export\`. The server is not contacted. ${EXIT_HELP}`;
  static override hiddenAliases = ['alias:i'];
  static override args = {
    alias: argument('alias name'),
    file: argument('file to read; defaults to standard input', 'optional'),
  };
  static override examples = [
    {
      description: 'Copy an alias from another machine.',
      command: 'ssh other mts alias export mine | <%= config.bin %> alias import mine',
    },
  ];

  async run(): Promise<void> {
    const [name = '', file = '-'] = await this.given();
    checkAliasName(name);
    const { readJsonFile, sourceName } = await loadDocumentFile();
    try {
      const document = await readJsonFile(file, 'alias');
      const { aliases } = this.session;
      const alias = readAlias(name, document, aliases.file, aliases.storesCredentials(name));
      aliases.set(alias);
      this.say(aliasObject(withoutSecrets(alias)), `Imported \`${name}\` successfully.`);
    } catch (error) {
      throw new Failure(`Unable to import credentials from ${sourceName(file)} into alias \`${name}\`.`, error);
    }
  }
}

const readAlias = (name: string, document: unknown, source: string, replacesCredentials: boolean): Alias => {
  const fields = objectIn(document);
  const alias = parseAlias(name, fields, source, 'The alias');
  const missing = ['accessKey', 'secretKey'].find((key) => typeof fields[key] !== 'string');
  if (missing !== undefined && alias.credentialProvider === undefined && replacesCredentials)
    throw new UsageError(`The input has no "${missing}".`, 'To erase the stored credentials, set both keys to "".');
  return { ...alias, url: parseEndpoint(alias.url) };
};

function objectIn(parsed: unknown): Record<string, unknown> {
  if (typeof parsed !== 'object' || parsed === null)
    throw new UsageError('The input must be a single JSON object with url, accessKey and secretKey.');
  return parsed as Record<string, unknown>;
}
