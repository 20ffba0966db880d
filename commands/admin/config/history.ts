import { Flags } from '@oclif/core';
import { maskedLines } from '../../../src/shared/config/index.js';
import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { masked } from '../../../src/cli/views/index.js';

export default class AdminConfigHistory extends AdminCommand<typeof AdminConfigHistory> {
  static override summary = 'Show the history of server configuration changes.';
  static override description = `Changes are listed oldest first, as they were entered. Secrets are shown only with --json. ${EXIT_HELP}`;
  static override args = { target: defaultAlias(['count']) };
  static override flags = {
    count: Flags.integer({ char: 'n', description: 'number of recent changes to show', default: 10 }),
    clear: Flags.boolean({ char: 'c', description: 'delete the entire history' }),
  };
  static override examples = [
    { description: 'Show recent configuration changes.', command: '<%= config.bin %> admin config history local' },
    { description: 'Clear the history.', command: '<%= config.bin %> admin config history local --clear' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const configuration = await this.configuration(alias);
    if (this.flags.clear) {
      await configuration.clearHistory().catch(failWith('Unable to clear the configuration history.'));
      this.say({ status: 'success', entries: null }, undefined);
      return;
    }
    const changes = await configuration
      .history(this.flags.count)
      .catch(failWith('Unable to list the configuration history.'));
    const entries = changes.map(({ restoreId, createTime, data }) => ({
      restoreId,
      createTime: new Date(createTime).toUTCString(),
      targets: data,
    }));
    const text = entries.map(
      (entry) => `RestoreId: ${entry.restoreId}\nDate: ${entry.createTime}\n\n${maskedLines(entry.targets, masked)}\n`,
    );
    this.say({ status: 'success', entries }, text.length === 0 ? undefined : text.join('\n'));
    this.sayIfEmpty('No configuration changes.');
  }
}
