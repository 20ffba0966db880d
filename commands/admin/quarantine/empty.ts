import { Flags } from '@oclif/core';
import { parseDurationMs, plural, UsageError } from '../../../src/shared/base/index.js';
import { argument, AdminCommand, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';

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
    if (!this.flags.yes)
      await this.#ask(
        (await admin.listQuarantine()).filter(({ quarantined }) => Date.now() - Date.parse(quarantined) >= olderThanMs)
          .length,
      );
    const { removed } = await admin.emptyQuarantine(olderThanMs).catch((error: unknown) => {
      throw new Failure('Unable to empty the quarantine.', error);
    });
    this.say({ status: 'success', removed }, `Deleted ${plural(removed, 'version')}.`);
  }

  async #ask(count: number): Promise<void> {
    if (!process.stdin.isTTY)
      throw new UsageError(
        `${plural(count, 'version')} would be permanently deleted.`,
        'Use --yes to confirm without a prompt.',
      );
    if (!(await this.confirm(`Permanently delete ${plural(count, 'version')}?`)))
      throw new Failure('Nothing was deleted.');
  }
}
