import { Flags } from '@oclif/core';
import { argument, AdminCommand, defaultAlias, EXIT_HELP, Failure } from '../../src/cli/framework/index.js';
import { logObject, logText } from '../../src/cli/views/index.js';

export default class AdminLogs extends AdminCommand<typeof AdminLogs> {
  static override summary = 'Show and follow the server log.';
  static override description =
    'Prints recent log entries, then follows new entries until you press Ctrl-C. A node forgets its entries when it ' +
    `restarts. For earlier problems, changes and deletions, use "mts cluster events". ${EXIT_HELP}`;
  static override args = {
    target: defaultAlias(['last', 'type']),
    node: argument('show entries from this node only: HOST:PORT', 'optional'),
  };
  static override flags = {
    last: Flags.integer({
      char: 'l',
      default: 10,
      min: 0,
      description: 'number of recent entries to show; 0 for all retained entries',
    }),
    type: Flags.string({
      char: 't',
      default: 'all',
      options: ['all', 'minio', 'application'],
      description: 'type of log entries to show',
    }),
  };
  static override examples = [{ description: 'Follow the log.', command: '<%= config.bin %> admin logs local' }];

  async run(): Promise<void> {
    const [text = '', node] = await this.given();
    const { admin } = await this.target(text);
    try {
      for await (const line of admin.logs({
        node,
        limit: this.flags.last,
        kind: this.flags.type,
        signal: this.signal,
      })) {
        this.say(logObject(line), logText(line, this.paint));
        this.flushOutput();
        await this.outputReady();
      }
    } catch (error) {
      throw new Failure('Unable to listen to console log.', error);
    }
    throw new Failure('The server closed the log stream.');
  }
}
