/** What the decommission, rebalance and resize commands share. */
import { Flags, type Interfaces } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import {
  isS3Error,
  loadAdmin,
  type JobDetails,
  type MovePlan,
  type PoolsClient,
} from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import { Failure } from '../command/failure.js';
import type { AdminCommand } from './admin-command.js';
import { loadPoolsView } from '../../views/index.js';

export const poolArguments = (count: 'one' | 'optional'): Interfaces.ArgInput => ({
  target: argument('ALIAS'),
  pool: argument("the pool's drive argument, exactly as the server was given it", count),
});

export const dryRunFlag = {
  'dry-run': Flags.boolean({ description: 'report what would move and whether it fits; change nothing' }),
};

/** Throws a UsageError if a bucket follows the alias. */
export async function poolsClient(command: AdminCommand, text: string): Promise<PoolsClient> {
  const { admin, alias, path } = await command.target(text);
  if (path !== '')
    throw new UsageError(`Pools hold all buckets, so \`${path}\` cannot be selected.`, `Specify only \`${alias}\`.`);
  return new (await loadAdmin()).PoolsClient(admin.s3);
}

/**
 * The details of the background job that moves the data. Undefined if there is no job ID (as on MinIO), if the job is
 * unknown, or if the user may not see it.
 */
export async function poolJob(
  command: AdminCommand,
  alias: string,
  id: string | undefined,
): Promise<JobDetails | undefined> {
  if (id === undefined) return undefined;
  const jobs = await command.jobs(alias);
  return jobs.status(id).catch((error: unknown) => {
    if (isS3Error(error, 'AccessDenied', 'XMinioAdminNoSuchJob')) return undefined;
    throw new Failure('Unable to get the status of the job.', error);
  });
}

/** Prints the result of a dry run, and throws a Failure if the objects would not fit in the other pools. */
export async function sayMovePlan(command: AdminCommand, plan: MovePlan): Promise<void> {
  command.say({ status: 'success', dryRun: true, ...plan }, await (await loadPoolsView()).planText(plan));
  if (!plan.fits) throw new Failure('The other pools do not have enough free space.');
}
