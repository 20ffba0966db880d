import {
  dryRunFlags,
  EXIT_HELP,
  objectArgument,
  ObjectCommand,
  putHolds,
  versionFlags,
} from '../../src/cli/framework/index.js';

export default class LegalholdClear extends ObjectCommand<typeof LegalholdClear> {
  static override summary = 'Clear the legal hold on objects.';
  static override description = `Retention periods are not affected. ${EXIT_HELP}`;
  static override args = { target: objectArgument };
  static override flags = { ...versionFlags, ...dryRunFlags };
  static override examples = [
    {
      description: 'Clear the legal hold on an object.',
      command: '<%= config.bin %> legalhold clear local/books/2026.pdf',
    },
    {
      description: 'Apply to all versions under a prefix.',
      command: '<%= config.bin %> legalhold clear -r --versions local/books/2026/',
    },
  ];

  async run(): Promise<void> {
    await putHolds(this, this.flags, 'OFF');
  }
}
