import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import {
  AdminCommand,
  argument,
  describeSettings,
  EXIT_HELP,
  failWith,
  sayApplied,
} from '../../../src/cli/framework/index.js';

export default class AdminConfigReset extends AdminCommand<typeof AdminConfigReset> {
  static override summary = 'Reset server configuration settings to their defaults.';
  static override description = `Resetting a named target removes it. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    subsystem: argument('SUBSYSTEM, or SUBSYSTEM:NAME for a named target', 'optional'),
    keys: argument('one or more keys to reset; omit to reset all keys', 'optional list'),
  };
  static override flags = {
    env: Flags.boolean({ description: 'list the available settings by their environment variable names' }),
  };
  static override examples = [
    { description: 'Reset a subsystem.', command: '<%= config.bin %> admin config reset local api' },
    { description: 'Reset one setting.', command: '<%= config.bin %> admin config reset local compression extensions' },
    { description: 'Remove a target.', command: '<%= config.bin %> admin config reset local notify_webhook:hooks' },
  ];

  async run(): Promise<void> {
    const [alias = '', ...words] = await this.givenNonEmpty();
    if (words.length === 0) return describeSettings(this, alias, [], this.flags.env);
    const value = words.find((word) => word.includes('='));
    if (value !== undefined)
      throw new UsageError(`${value} includes a value.`, 'Specify setting names only, or use `mts admin config set`.');
    const key = words.join(' ');
    const configuration = await this.configuration(alias);
    const applied = await configuration.reset(key).catch(failWith(`Unable to reset '${key}' on the server.`));
    sayApplied(
      this,
      applied,
      {},
      `'${key}' is successfully reset.`,
      `Please restart your server with \`mts admin service restart ${alias}\`.`,
    );
  }
}
