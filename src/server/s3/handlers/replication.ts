/** The replication configuration of a bucket. */
import { parseReplication, type ReplicationRule } from '../../../shared/bucket/index.js';
import { nsToMs } from '../../../shared/format/index.js';
import type { Replication, ResyncRequest } from '../../replication/index.js';
import { S3Error } from '../errors.js';
import type { Handler, S3Context, S3Response } from '../handler.js';
import type { DocumentParameters } from '../parameters/bucket.js';
import type { MetricsParameters } from '../parameters/replication.js';
import { readDocument } from '../request/document-body.js';
import { metricsV1, metricsV2 } from '../response/replication-metrics.js';

/** True for a request about replication. A worker process passes it to the main process, which runs replication. */
export const isReplicationCall = (url: string): boolean => /[?&]replication(-[a-z-]+)?(=|&|$)/.test(url);

function replicationOf({ replication }: S3Context): Replication {
  if (replication !== undefined) return replication;
  throw new S3Error('NotImplemented', 'Bucket replication is not available on this server.');
}

async function protectSiteRules(
  { sites }: S3Context,
  bucket: string,
  rules: readonly ReplicationRule[],
): Promise<void> {
  if ((await sites?.keepsSiteRules?.(bucket, rules)) !== false) return;
  throw new S3Error(
    'InvalidRequest',
    'The rules named site-repl-* belong to site replication. Change them with "mts admin replicate".',
  );
}

export const putBucketReplication: Handler<DocumentParameters> = async (context, { bucket, body }, { claims }) => {
  await context.store.bucketSettings(bucket);
  const rules = parseReplication(await readDocument(body, claims));
  await protectSiteRules(context, bucket, rules);
  await replicationOf(context).configuration.setRules(bucket, rules);
  return { status: 200 };
};

/** Responds with 200 instead of S3's 204, as MinIO does: MinIO's clients treat any other status as a failure. */
export const deleteBucketReplication: Handler = async (context, { bucket }) => {
  await context.store.bucketSettings(bucket);
  await protectSiteRules(context, bucket, []);
  await replicationOf(context).configuration.removeAll(bucket);
  return { status: 200 };
};

export const checkBucketReplication: Handler = async (context, { bucket }) => {
  await replicationOf(context).configuration.check(bucket);
  return { status: 200 };
};

export const getBucketReplicationMetrics: Handler<MetricsParameters> = async (context, { bucket }, { isV2 }) => {
  const replication = await configured(context, bucket);
  const status = await replication.status(bucket);
  const uptime = Math.floor((context.clock.now() - replication.startedMs) / 1000);
  return json(isV2 ? metricsV2(status, uptime) : metricsV1(status));
};

export const startResync: Handler<ResyncRequest> = async (context, { bucket }, request) => {
  const { arn, id } = await replicationOf(context).resync.start(bucket, request);
  return json({ target: [{ arn, resetid: id }] });
};

export const getResyncStatus: Handler<ResyncRequest> = async (context, { bucket }, { arn }) => {
  const statuses = await (await configured(context, bucket)).resync.status(bucket);
  const target = statuses
    .filter((status) => !arn || status.arn === arn)
    .map((status) => ({
      arn: status.arn,
      resetid: status.id,
      startTime: new Date(nsToMs(status.startedNs)).toISOString(),
      endTime: new Date(nsToMs(status.updatedNs)).toISOString(),
      resyncStatus: status.state,
      completedReplicationSize: status.sentBytes,
      failedReplicationSize: status.failedBytes,
      failedReplicationCount: status.failedCount,
      replicationCount: status.sentCount,
      bucket,
      object: status.key,
    }));
  return json({ target });
};

async function configured(context: S3Context, bucket: string): Promise<Replication> {
  const { documents } = await context.store.bucketSettings(bucket);
  if (!documents.has('ReplicationConfigXML')) throw new S3Error('ReplicationConfigurationNotFoundError');
  return replicationOf(context);
}

function json(value: object): S3Response {
  return { status: 200, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(value) };
}
