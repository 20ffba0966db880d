import {
  AdminCommand,
  changeDeadLetters,
  deadLetterArguments,
  deadLetterFlags,
  EXIT_HELP,
} from '../../../src/cli/framework/index.js';

export default class EventDeadLetterReplay extends AdminCommand<typeof EventDeadLetterReplay> {
  static override summary = 'Send dead letters to their target again.';
  static override description =
    'The events move to the end of the queue, so they arrive after newer events of the same object. An event that is ' +
    `rejected again returns to the dead-letter store with a new ID. ${EXIT_HELP}`;
  static override args = deadLetterArguments;
  static override flags = deadLetterFlags;
  static override examples = [
    {
      description: 'Replay all events that a webhook rejected.',
      command: '<%= config.bin %> event dead-letter replay local arn:minio:sqs::primary:webhook --all',
    },
  ];

  run(): Promise<void> {
    return changeDeadLetters(this, 'replay', this.flags);
  }
}
