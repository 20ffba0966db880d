/** The base of the commands about background jobs. */
import type { Command } from '@oclif/core';
import { loadAdmin, type JobsClient } from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import { AdminCommand } from './admin-command.js';
import { loadJobsView } from '../../views/index.js';

export const jobArguments = { target: argument('ALIAS'), id: argument('job ID from `admin jobs list`') };

export abstract class JobsCommand<T extends typeof Command> extends AdminCommand<T> {
  protected async jobs(alias: string): Promise<JobsClient> {
    const { admin } = await this.target(alias);
    return new (await loadAdmin()).JobsClient(admin.s3);
  }

  protected loadView(): ReturnType<typeof loadJobsView> {
    return loadJobsView();
  }
}
