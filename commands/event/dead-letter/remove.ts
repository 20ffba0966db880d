import { Flags } from '@oclif/core';
import {
  AdminCommand,
  changeDeadLetters,
  confirmByFlag,
  deadLetterArguments,
  deadLetterFlags,
  EXIT_HELP,
} from '../../../src/cli/framework/index.js';

export default class EventDeadLetterRemove extends AdminCommand<typeof EventDeadLetterRemove> {
  static override summary = 'Permanently delete dead letters.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['event:dead-letter:rm'];
  static override args = deadLetterArguments;
  static override flags = { ...deadLetterFlags, force: Flags.boolean({ description: 'confirm --all' }) };
  static override examples = [
    {
      description: 'Delete all events that a webhook rejected.',
      command: '<%= config.bin %> event dead-letter remove local arn:minio:sqs::primary:webhook --all --force',
    },
  ];

  async run(): Promise<void> {
    const { all, force } = this.flags;
    if (all)
      confirmByFlag(force, '--all permanently deletes events that were not delivered.', 'Add --force to confirm.');
    await changeDeadLetters(this, 'remove', this.flags);
  }
}
