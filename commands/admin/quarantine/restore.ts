import { argument, AdminCommand, EXIT_HELP } from '../../../src/cli/framework/index.js';

export default class AdminQuarantineRestore extends AdminCommand<typeof AdminQuarantineRestore> {
  static override summary = 'Restore object versions from the quarantine.';
  static override description = `Use this command after the drives that hold the missing data are back online. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    id: argument('one or more IDs from `admin quarantine list`', 'list'),
  };
  static override examples = [
    { description: 'Restore a version.', command: '<%= config.bin %> admin quarantine restore local 3f2c8b1e' },
  ];

  async run(): Promise<void> {
    const [text = '', ...ids] = await this.given();
    const { admin } = await this.target(text);
    for (const id of ids) {
      try {
        await admin.restoreQuarantined(id);
        this.say({ status: 'success', id }, `Restored \`${id}\`.`);
      } catch (error) {
        this.itemFailed(`Unable to restore \`${id}\`.`, error);
      }
    }
  }
}
