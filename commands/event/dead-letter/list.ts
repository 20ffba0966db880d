import {
  AdminCommand,
  deadLetterArguments,
  defaultAlias,
  EXIT_HELP,
  listDeadLetters,
} from '../../../src/cli/framework/index.js';

export default class EventDeadLetterList extends AdminCommand<typeof EventDeadLetterList> {
  static override summary = 'List the dead letters of notification, audit and log targets.';
  static override description =
    'A dead letter is an event that its target rejected repeatedly. The list covers all nodes and starts with the ' +
    'oldest event. With --json it includes the complete records. The dead-letter commands need admin:ConfigUpdate. ' +
    EXIT_HELP;
  static override hiddenAliases = ['event:dead-letter:ls'];
  static override args = { ...deadLetterArguments, target: defaultAlias() };
  static override examples = [
    { description: 'List the dead letters of all targets.', command: '<%= config.bin %> event dead-letter list local' },
  ];

  run(): Promise<void> {
    return listDeadLetters(this);
  }
}
