import {
  dryRunFlags,
  EXIT_HELP,
  objectArgument,
  ObjectCommand,
  putHolds,
  versionFlags,
} from '../../src/cli/framework/index.js';

export default class LegalholdSet extends ObjectCommand<typeof LegalholdSet> {
  static override summary = 'Set a legal hold on objects, which prevents deletion until it is cleared.';
  static override description = `Retention periods are not affected. ${EXIT_HELP}`;
  static override args = { target: objectArgument };
  static override flags = { ...versionFlags, ...dryRunFlags };
  static override examples = [
    { description: 'Set a legal hold on an object.', command: '<%= config.bin %> legalhold set local/books/2026.pdf' },
    {
      description: 'Apply to all versions under a prefix.',
      command: '<%= config.bin %> legalhold set -r --versions local/books/2026/',
    },
  ];

  async run(): Promise<void> {
    await putHolds(this, this.flags, 'ON');
  }
}
