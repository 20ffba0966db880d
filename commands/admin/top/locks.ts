import { Flags } from '@oclif/core';
import { AdminCommand, defaultAlias, EXIT_HELP, failWith, sayRows } from '../../../src/cli/framework/index.js';
import { formatCallTime } from '../../../src/cli/views/index.js';

export default class AdminTopLocks extends AdminCommand<typeof AdminTopLocks> {
  static override summary = 'Show the top locks: those that have been held longest.';
  static override description = `Background jobs hold a lock for as long as they run. MinIO lists locks only in a cluster of several nodes. ${EXIT_HELP}`;
  static override args = { target: defaultAlias(['count']) };
  static override flags = {
    count: Flags.integer({ default: 10, min: 1, max: 10_000, description: 'number of locks to show' }),
  };
  static override examples = [
    { description: 'Find what blocks a request.', command: '<%= config.bin %> admin top locks local' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const diagnostics = await this.diagnostics(target);
    await sayRows(
      this,
      await diagnostics.locks(this.flags.count).catch(failWith('Unable to list the locks.')),
      {
        Held: ({ elapsed }) => formatCallTime(elapsed / 1e6),
        Type: ({ type }) => type,
        Resource: ({ resource }) => resource,
        Owner: ({ owner }) => owner,
      },
      'No locks are held.',
    );
  }
}
