import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminConfigExport extends AdminCommand<typeof AdminConfigExport> {
  static override summary = 'Export the server configuration, including secrets, to standard output.';
  static override description =
    'Use `mts admin config import` to load the output. Lines that begin with # are comments that show disabled ' +
    `subsystems and settings from the server's environment. ${EXIT_HELP}`;
  static override args = { target: defaultAlias() };
  static override examples = [
    {
      description: 'Save the configuration to a file.',
      command: '<%= config.bin %> admin config export local > settings.txt',
    },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const configuration = await this.configuration(alias);
    const text = await configuration.export().catch(failWith('Unable to get the settings.'));
    this.say({ status: 'success', value: Buffer.from(text).toString('base64') }, text.trimEnd());
  }
}
