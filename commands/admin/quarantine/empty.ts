import { Flags } from '@oclif/core';
import { parseDurationMs, plural, UsageError } from '../../../src/shared/base/index.js';
import { argument, AdminCommand, EXIT_HELP, failWith, needsYes } from '../../../src/cli/framework/index.js';

export default class AdminQuarantineEmpty extends AdminCommand<typeof AdminQuarantineEmpty> {
  static override summary = 'Permanently delete the object versions in the quarantine.';
  static override description = `Prompts for confirmation unless you specify --yes. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override flags = {
    'older-than': Flags.string({
      default: '0s',
      description: 'delete only versions quarantined longer ago than this, e.g. 7d',
    }),
    yes: Flags.boolean({ char: 'y', description: 'skip the confirmation prompt' }),
  };
  static override examples = [
    {
      description: 'Delete versions quarantined more than 7 days ago.',
      command: '<%= config.bin %> admin quarantine empty --older-than 7d --yes local',
    },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias, path } = await this.target(text);
    if (path !== '')
      throw new UsageError(
        `The quarantine cannot be emptied for a single path (\`${path}\`).`,
        `To empty the entire quarantine, specify only \`${alias}\`.`,
      );
    const olderThanMs = parseDurationMs(this.flags['older-than']);
    if (olderThanMs === undefined)
      throw new UsageError(
        `\`${this.flags['older-than']}\` is not a valid duration.`,
        'Use a value such as 7d or 12h.',
      );
    const failed = failWith('Unable to empty the quarantine.');
    const items = await admin.listQuarantine(olderThanMs).catch(failed);
    const versions = plural(items.length, 'version');
    const confirmed = await this.confirm(items, {
      question: `Permanently delete ${versions}?`,
      declined: 'Nothing was deleted.',
      unasked: needsYes(`${versions} would be permanently deleted.`),
    });
    const removed = await admin.deleteQuarantined(confirmed).catch(failed);
    this.say({ status: 'success', removed }, `Deleted ${plural(removed, 'version')}.`);
  }
}
