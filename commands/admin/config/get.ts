import {
  AdminCommand,
  argument,
  defaultAlias,
  describeSettings,
  EXIT_HELP,
  failWith,
} from '../../../src/cli/framework/index.js';
import { loadConfiguration } from '../../../src/shared/client/index.js';

export default class AdminConfigGet extends AdminCommand<typeof AdminConfigGet> {
  static override summary = 'Show the server configuration.';
  static override description =
    'Secrets are omitted. A line that begins with # shows an environment variable of the server, which overrides ' +
    `the stored setting. ${EXIT_HELP}`;
  static override args = {
    target: defaultAlias(),
    subsystem: argument('SUBSYSTEM or SUBSYSTEM:NAME; omit to list the available subsystems', 'optional'),
  };
  static override examples = [
    { description: 'List the configuration subsystems.', command: '<%= config.bin %> admin config get local' },
    { description: 'Show the settings of one subsystem.', command: '<%= config.bin %> admin config get local api' },
    {
      description: 'Show the settings of one named target.',
      command: '<%= config.bin %> admin config get local notify_webhook:hooks',
    },
  ];

  async run(): Promise<void> {
    const [alias = '', subsystem] = await this.given();
    if (subsystem === undefined) return describeSettings(this, alias, [], false);
    const configuration = await this.configuration(alias);
    const text = await configuration.get(subsystem).catch(failWith(`Unable to get the settings of ${subsystem}.`));
    const { readShown } = await loadConfiguration();
    this.say({ status: 'success', config: readShown(text) }, text.trimEnd());
  }
}
