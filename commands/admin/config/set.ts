import { Flags } from '@oclif/core';
import {
  AdminCommand,
  argument,
  describeSettings,
  EXIT_HELP,
  failWith,
  linesOf,
  sayApplied,
  settingsFileFlags,
} from '../../../src/cli/framework/index.js';

export default class AdminConfigSet extends AdminCommand<typeof AdminConfigSet> {
  static override summary = 'Set server configuration values.';
  static override description =
    'Without KEY=VALUE, lists the available settings. Settings that you do not specify are unchanged, except that a ' +
    `new target and compression are enabled unless you add enable=off. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    subsystem: argument('SUBSYSTEM, or SUBSYSTEM:NAME for a named target', 'optional'),
    settings: argument('one or more KEY=VALUE pairs', 'optional list'),
  };
  static override flags = {
    ...settingsFileFlags,
    env: Flags.boolean({ description: 'list the available settings by their environment variable names' }),
  };
  static override examples = [
    { description: 'List the settings of a subsystem.', command: '<%= config.bin %> admin config set local api' },
    {
      description: 'Change a setting.',
      command: '<%= config.bin %> admin config set local api stale_uploads_expiry=12h',
    },
    {
      description: 'Add a webhook notification target, reading auth_token=... from a file.',
      command:
        '<%= config.bin %> admin config set local notify_webhook:hooks endpoint=https://hooks.example.com/ --file token.txt',
    },
  ];

  async run(): Promise<void> {
    const [alias = '', ...words] = await this.given();
    const { file, env } = this.flags;
    const text = [...words, ...(file === undefined ? [] : linesOf(file))].join(' ');
    if (!text.includes('=')) return describeSettings(this, alias, words, env);
    const configuration = await this.configuration(alias);
    const applied = await configuration.set(text, this.noteDisabled).catch(failWith('Unable to change the settings.'));
    sayApplied(
      this,
      applied,
      {},
      'Successfully applied new settings.',
      `Please restart your server 'mts admin service restart ${alias}'.`,
    );
  }
}
