/** What the `batch` commands share. */
import { isS3Error, type BatchCalls, type BatchStatus } from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';

export const batchArguments = { target: argument('ALIAS'), id: argument('job ID from `batch start` or `batch list`') };

/** Undefined if the server has no status for the job. MinIO has none until some seconds after the job has started. */
export function batchStatusOf(calls: BatchCalls, id: string): Promise<BatchStatus | undefined> {
  return calls.status(id).catch((error: unknown) => {
    if (isS3Error(error, 'XMinioAdminNoSuchJob')) return undefined;
    throw error;
  });
}
