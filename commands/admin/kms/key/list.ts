import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { renderTable } from '../../../../src/cli/views/index.js';

export default class AdminKmsKeyList extends AdminCommand<typeof AdminKmsKeyList> {
  static override summary = 'List KMS keys.';
  static override description = EXIT_HELP;
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'List all KMS keys.', command: '<%= config.bin %> admin kms key list local' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { admin } = await this.target(target);
    const keys = await admin.kmsKeys().catch(failWith('Unable to list KMS keys'));
    if (keys.length === 0 && this.sayIfEmpty('No KMS keys.')) return;
    const rows = keys.map((name, index) => [String(index + 1), name]);
    this.say(
      { status: 'success', target, keys },
      this.flags.json ? undefined : await renderTable(['S N', 'Name'], rows),
    );
  }
}
