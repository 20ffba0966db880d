import { Flags } from '@oclif/core';
import { sanitize } from '../../src/shared/base/index.js';
import type { BatchStatus } from '../../src/shared/client/index.js';
import { AdminCommand, batchStatusOf, defaultAlias, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';
import { formatTime, renderTable } from '../../src/cli/views/index.js';

export default class BatchList extends AdminCommand<typeof BatchList> {
  static override summary = 'List the batch jobs.';
  static override description = `Shows running jobs and those that ended recently. ${EXIT_HELP}`;
  static override aliases = ['batch:ls'];
  static override args = { target: defaultAlias(['type']) };
  static override flags = {
    type: Flags.string({ options: ['replicate', 'keyrotate', 'expire'], description: 'list only jobs of this type' }),
  };
  static override examples = [{ description: 'List all batch jobs.', command: '<%= config.bin %> batch list local' }];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const calls = await this.batch(target);
    const failure = failWith('Unable to list the jobs.');
    const jobs = [];
    for (const { id, type, user = '', started } of await calls.list(this.flags.type).catch(failure))
      jobs.push({ id, started, status: stateOf(await batchStatusOf(calls, id).catch(failure)), type, user });
    const rows = jobs.map(({ id, type, user, started, status }) =>
      [id, type, user, formatTime(new Date(started)), status].map((cell) => sanitize(cell)),
    );
    const head = ['ID', 'TYPE', 'USER', 'STARTED', 'STATUS'];
    this.say({ status: 'success', jobs }, rows.length === 0 ? 'No batch jobs' : await renderTable(head, rows));
  }
}

function stateOf(status: BatchStatus | undefined): string {
  if (status === undefined) return 'unknown';
  if (status.state === 'canceled') return status.state;
  return status.LastMetric.failed ? 'failed' : status.LastMetric.complete ? 'completed' : 'in-progress';
}
