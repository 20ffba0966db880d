import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { Args } from '@oclif/core';
import { decodeText, UsageError } from '../../src/base/index.js';
import { checkAliasName, parseAlias, parseEndpoint, type Alias } from '../../src/client/index.js';
import { aliasObject, EXIT_HELP, Failure, MtsCommand } from '../../src/view/index.js';

export default class AliasImport extends MtsCommand<typeof AliasImport> {
  static override summary = 'Import an alias from JSON.';
  static override description =
    'The JSON object requires url, accessKey and secretKey, and can include sessionToken, api and path, as ' +
    `written by \`alias export\`. The server is not contacted. ${EXIT_HELP}`;
  static override hiddenAliases = ['alias:i'];
  static override args = {
    alias: Args.string({ description: 'alias name', ignoreStdin: true }),
    file: Args.string({ description: 'file to read; defaults to standard input', ignoreStdin: true }),
  };
  static override examples = [
    {
      description: 'Copy an alias from another machine.',
      command: 'ssh other mts alias export mine | <%= config.bin %> alias import mine',
    },
  ];

  async run(): Promise<void> {
    const [name = '', file = '-'] = await this.given(1, 2);
    checkAliasName(name);
    const source = file === '-' ? 'standard input' : file;
    try {
      const document = decodeText(file === '-' ? await buffer(process.stdin) : await readFile(file));
      const alias = readAlias(name, document, this.session.aliases.file);
      this.session.aliases.set(alias);
      this.say(aliasObject(alias), `Imported \`${name}\` successfully.`);
    } catch (error) {
      throw new Failure(`Unable to import credentials from ${source} into alias \`${name}\`.`, error);
    }
  }
}

const readAlias = (name: string, document: string, source: string): Alias => {
  const alias = parseAlias(name, parseObject(document), source, 'The alias');
  return { ...alias, url: parseEndpoint(alias.url) };
};

function parseObject(document: string): Record<string, unknown> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(document);
  } catch (error) {
    throw new UsageError(`The input is not valid JSON: ${(error as Error).message}.`);
  }
  if (typeof parsed !== 'object' || parsed === null)
    throw new UsageError('The input must be a single JSON object with url, accessKey and secretKey.');
  return parsed as Record<string, unknown>;
}
