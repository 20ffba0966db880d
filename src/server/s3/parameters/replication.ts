/** The parameters of MinIO's replication calls. */
import { parseGoDurationMs } from '../../../shared/base/index.js';
import type { ResyncRequest } from '../../replication/index.js';
import { S3Error } from '../errors.js';
import type { RawRequest } from '../request/request.js';

const ID_LENGTH_MAX = 128;

/** @throws S3Error InvalidArgument */
export function resyncParameters({ target: { query } }: RawRequest): ResyncRequest {
  const age = query.get('older-than') ?? '';
  const id = query.get('reset-id');
  const olderThanMs = age === '' ? 0 : parseGoDurationMs(age);
  if (age.length > 64 || olderThanMs === undefined || olderThanMs < 0)
    throw new S3Error('InvalidArgument', 'older-than must be a duration such as 36h or 90m.');
  if (id !== undefined && (id.length > ID_LENGTH_MAX || id.includes(';')))
    throw new S3Error('InvalidArgument', `reset-id must have at most ${ID_LENGTH_MAX} characters and no semicolon.`);
  return { arn: query.get('arn'), id, olderThanMs };
}

export interface MetricsParameters {
  readonly isV2: boolean;
}

export function metricsParameters({ target: { query } }: RawRequest): MetricsParameters {
  return { isV2: query.get('replication-metrics') === '2' };
}
