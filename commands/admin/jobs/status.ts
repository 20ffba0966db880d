import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import type { JobDetails } from '../../../src/shared/client/index.js';
import { AdminCommand, EXIT_HELP, Failure, jobArguments } from '../../../src/cli/framework/index.js';
import { loadJobsView } from '../../../src/cli/views/index.js';

const POLL_MS = 1000;

export default class AdminJobsStatus extends AdminCommand<typeof AdminJobsStatus> {
  static override summary = 'Show the progress and the failed items of a background job.';
  static override description = `Shows the job as a whole and by erasure set. Any node can report on any job. ${EXIT_HELP}`;
  static override args = jobArguments;
  static override flags = {
    wait: Flags.boolean({ description: 'wait until the job has ended, and fail unless it completed' }),
  };
  static override examples = [
    { description: 'Show the current scan cycle.', command: '<%= config.bin %> admin jobs status local scanner' },
    {
      description: 'Wait for a drive rebuild.',
      command: '<%= config.bin %> admin jobs status --wait local heal-1-1-3',
    },
  ];

  async run(): Promise<void> {
    const [alias = '', id = ''] = await this.given();
    const client = await this.jobs(alias);
    const read = (): Promise<JobDetails> =>
      client.status(id, this.signal).catch((error: unknown) => {
        throw new Failure('Unable to get the status of the job.', error);
      });
    let job = await read();
    while (this.flags.wait && (job.state === 'running' || job.state === 'canceling')) {
      await sleep(POLL_MS, undefined, { signal: this.signal });
      job = await read();
    }
    this.say({ status: 'success', ...job }, await (await loadJobsView()).jobText(job));
    if (this.flags.wait && job.state !== 'completed') throw new Failure(`The job ended as ${job.state}.`);
  }
}
