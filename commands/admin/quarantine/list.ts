import { AdminCommand, defaultAlias, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';
import { quarantineTable } from '../../../src/cli/views/index.js';

export default class AdminQuarantineList extends AdminCommand<typeof AdminQuarantineList> {
  static override summary = 'List the object versions in the quarantine.';
  static override description =
    'When too few drives hold the data of an object version, healing moves the version to the quarantine instead ' +
    `of deleting it. So does a site that joins or is restored, with the versions that its peers have deleted. ` +
    `Entries whose ID begins with orphan- hold orphaned data from "mts cluster space --reclaim". ${EXIT_HELP}`;
  static override aliases = ['admin:quarantine:ls'];
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'List quarantined versions.', command: '<%= config.bin %> admin quarantine list local' },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin } = await this.target(text);
    const items = await admin.listQuarantine().catch((error: unknown) => {
      throw new Failure('Unable to list the quarantine.', error);
    });
    if (this.flags.json) for (const item of items) this.say({ status: 'success', ...item }, undefined);
    else this.print(await quarantineTable(items));
  }
}
