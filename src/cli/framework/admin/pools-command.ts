/** The base of the decommission and rebalance commands. */
import { Flags, type Command, type Interfaces } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import {
  isS3Error,
  loadAdmin,
  type JobDetails,
  type MovePlan,
  type PoolsClient,
} from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import { Failure, failWith } from '../command/failure.js';
import { AdminCommand } from './admin-command.js';
import { loadPoolsView } from '../../views/index.js';

export const poolArguments = (count: 'one' | 'optional'): Interfaces.ArgInput => ({
  target: argument('ALIAS'),
  pool: argument("the pool's drive argument, exactly as the server was given it", count),
});

export const dryRunFlag = {
  'dry-run': Flags.boolean({ description: 'report what would move and whether it fits; change nothing' }),
};

export abstract class PoolsCommand<T extends typeof Command> extends AdminCommand<T> {
  /** Runs a call; `failure` is the first sentence of its error. */
  protected async pools<R>(alias: string, failure: string, call: (client: PoolsClient) => Promise<R>): Promise<R> {
    const { admin, alias: name, path } = await this.target(alias);
    if (path !== '')
      throw new UsageError(`Pools hold all buckets, so \`${path}\` cannot be selected.`, `Specify only \`${name}\`.`);
    return call(new (await loadAdmin()).PoolsClient(admin.s3)).catch(failWith(failure));
  }

  /** The details of the job behind a status. Undefined on MinIO, and without the permission to see them. */
  protected async job(alias: string, id: string | undefined): Promise<JobDetails | undefined> {
    if (id === undefined) return undefined;
    const { admin } = await this.target(alias);
    return new (await loadAdmin()).JobsClient(admin.s3).status(id).catch((error: unknown) => {
      if (isS3Error(error, 'AccessDenied', 'XMinioAdminNoSuchJob')) return undefined;
      throw new Failure('Unable to get the status of the job.', error);
    });
  }

  /** Fails if the objects would not fit. */
  protected async sayPlan(plan: MovePlan): Promise<void> {
    this.say({ status: 'success', dryRun: true, ...plan }, await (await this.loadView()).planText(plan));
    if (!plan.fits) throw new Failure('The other pools do not have enough free space.');
  }

  protected loadView(): ReturnType<typeof loadPoolsView> {
    return loadPoolsView();
  }
}
