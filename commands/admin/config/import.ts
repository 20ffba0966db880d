import { UsageError } from '../../../src/shared/base/index.js';
import { loadDocumentFile } from '../../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith, sayApplied } from '../../../src/cli/framework/index.js';

export default class AdminConfigImport extends AdminCommand<typeof AdminConfigImport> {
  static override summary = 'Import the server configuration from standard input.';
  static override description =
    'The input is the output of `mts admin config export`. Settings that are not in the input are reset to their ' +
    `defaults. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override examples = [
    {
      description: 'Import a saved configuration.',
      command: '<%= config.bin %> admin config import local < settings.txt',
    },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const configuration = await this.configuration(alias);
    const { readDocumentFile } = await loadDocumentFile();
    const settings = await readDocumentFile('-', 'configuration', (text) => text);
    // Refuse an empty file, for which MinIO would reset every setting.
    if (settings.trim() === '')
      throw new UsageError('Standard input is empty.', 'To reset settings, use `mts admin config reset`.');
    const applied = await configuration.import(settings).catch(failWith('Unable to import the configuration.'));
    sayApplied(
      this,
      applied,
      {},
      'Setting new key has been successful.',
      `Please restart your server with \`mts admin service restart ${alias}\`.`,
    );
  }
}
