/** What the `batch` commands share. */
import type { Command } from '@oclif/core';
import { isS3Error, loadBatchCalls, type BatchCalls, type BatchStatus } from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import { AdminCommand } from './admin-command.js';

export const batchArguments = { target: argument('ALIAS'), id: argument('job ID from `batch start` or `batch list`') };

export abstract class BatchCommand<T extends typeof Command> extends AdminCommand<T> {
  protected async batch(target: string): Promise<BatchCalls> {
    const { BatchCalls: Calls } = await loadBatchCalls();
    return new Calls(this.server(target).s3);
  }

  /** Undefined if the server has no report: MinIO writes the first one some seconds after the start. */
  protected statusOf(calls: BatchCalls, id: string): Promise<BatchStatus | undefined> {
    return calls.status(id).catch((error: unknown) => {
      if (isS3Error(error, 'XMinioAdminNoSuchJob')) return undefined;
      throw error;
    });
  }
}
