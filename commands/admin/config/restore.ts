import { AdminCommand, argument, EXIT_HELP, failWith, sayApplied } from '../../../src/cli/framework/index.js';

export default class AdminConfigRestore extends AdminCommand<typeof AdminConfigRestore> {
  static override summary = 'Restore a configuration change from the history.';
  static override description = `The settings in that change are applied again. Other settings are unchanged. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    id: argument('RestoreId of the change, from `mts admin config history`'),
  };
  static override examples = [
    {
      description: 'Restore a change.',
      command: '<%= config.bin %> admin config restore local 5cf1d9a6-62cf-4b0a-8c9a-3f1f5a3a0a11',
    },
  ];

  async run(): Promise<void> {
    const [alias = '', restoreID = ''] = await this.given();
    const configuration = await this.configuration(alias);
    const applied = await configuration.restore(restoreID).catch(failWith('Unable to restore the settings.'));
    sayApplied(
      this,
      applied,
      { restoreID },
      `Restored ${restoreID} kv successfully.`,
      `Please restart your server with \`mts admin service restart ${alias}\`.`,
    );
  }
}
