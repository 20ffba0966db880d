/**
 * The backlog of bucket replication, that is, the changes that a target has not received, and the comparison of a
 * bucket with its targets.
 */
import {
  purgeStatus,
  purgeStatusOf,
  replicationRules,
  replicationStatus,
  sentTimeNs,
  statusOf,
} from '../../../shared/bucket/index.js';
import { isPurged, nsToMs } from '../../../shared/format/index.js';
import { targetName, type PendingVersion } from '../../replication/index.js';
import { refuseDenied } from '../../s3/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { jsonLines } from '../json-lines.js';
import { requiredParameter } from '../sealed.js';
import { wireTime } from '../drive-json.js';

/** Throws if a policy explicitly denies listing the bucket's versions. Calls that reveal object keys use it. */
const refuseDeniedListing = ({ permission }: AdminRequest, bucket: string, prefix: string): Promise<void> =>
  refuseDenied(permission, 'ListBucketVersions', bucket, '', { given: new Map([['prefix', [prefix]]]) });

export async function replicationStatusCall(
  { replication, store }: AdminContext,
  { query }: AdminRequest,
): Promise<AdminResponse> {
  const bucket = query.get('bucket') || undefined;
  if (bucket !== undefined) await store.bucketSettings(bucket);
  return { json: await replication.status(bucket) };
}

/** The versions that are not fully replicated to a target, read from the drives. */
export async function replicationDiff(
  { replication, store }: AdminContext,
  request: AdminRequest,
): Promise<AdminResponse> {
  const bucket = requiredParameter(request, 'bucket');
  const { query } = request;
  const arn = query.get('arn') ?? '';
  const rules = replicationRules(await store.bucketSettings(bucket));
  if (arn !== '' && !rules.some((rule) => rule.arn === arn))
    throw invalidArgument(`No replication rule of the bucket ${bucket} has this ARN.`);
  const filter = { arn, prefix: query.get('prefix') ?? '', withCompleted: query.get('verbose') === 'true' };
  await refuseDeniedListing(request, bucket, filter.prefix);
  return jsonLines(async function* (signal) {
    for await (const pending of replication.pending(bucket, { ...filter, signal })) yield diffEntry(pending);
  });
}

function diffEntry({ key, version, arns }: PendingVersion): object {
  const isDeleted = isPurged(version.metaSys);
  const timeNs = sentTimeNs(version);
  const targetEntry = (arn: string): object =>
    isDeleted ? { drStatus: purgeStatusOf(version, arn) } : { rStatus: statusOf(version, arn) ?? 'PENDING' };
  return {
    object: key,
    versionId: version.versionId,
    targets: Object.fromEntries(arns.map((arn) => [arn, targetEntry(arn)])),
    ...(isDeleted ? { dStatus: purgeStatus(version) } : { rStatus: replicationStatus(version) ?? 'PENDING' }),
    replTimestamp: wireTime(timeNs === undefined ? undefined : nsToMs(timeNs)),
    lastModified: wireTime(nsToMs((isDeleted ? timeNs : undefined) ?? version.modTimeNs)),
    deletemarker: version.kind === 'delete-marker' && !isDeleted,
  };
}

/** The versions that wait for a retry; MinIO calls them the most recent failures. */
export async function replicationFailures(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { replication, store } = context;
  const { query } = request;
  const [wanted, node] = [query.get('bucket') || undefined, query.get('node') || 'all'];
  if (wanted !== undefined) await store.bucketSettings(wanted);
  const { targets, loads } = await replication.status();
  const nodes = loads.map((load) => load.node);
  if (node !== 'all' && !nodes.includes(node))
    throw invalidArgument(`The node must be "all" or one of: ${nodes.join(', ')}.`);
  const senders = new Map(
    targets
      .filter((one) => (node === 'all' || one.node === node) && (wanted ?? one.bucket) === one.bucket)
      .map((one) => [one.bucket, one.node]),
  );
  for (const bucket of senders.keys()) await refuseDeniedListing(request, bucket, '');
  return jsonLines(async function* () {
    for (const [bucket, nodeName] of senders)
      for (const { key, versionId, failures } of await replication.failedVersions(bucket))
        yield { nodeName, bucket, object: key, versionId, retryCount: failures };
  });
}

/**
 * Compares a bucket with its replication targets. For each target, streams the differences, followed by the totals or
 * an error. A last line with `isComplete` shows that the response was not cut off.
 */
export async function verifyReplication({ replication }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { query } = request;
  const bucket = requiredParameter(request, 'bucket');
  const repair = query.get('repair') === 'dry-run' ? ('dry-run' as const) : query.get('repair') === 'true';
  if (repair === true) request.demand(['SetBucketTarget']);
  else request.note('unrecorded');
  const targets = await replication.configuration.usedTargets(bucket, query.get('arn') || undefined);
  const options = { prefix: query.get('prefix') ?? '', withBytes: query.get('bytes') === 'true', repair };
  await refuseDeniedListing(request, bucket, options.prefix);
  return jsonLines(async function* (signal) {
    for (const target of targets) {
      const about = { arn: target.arn, target: targetName(target) };
      try {
        for await (const line of replication.verify(bucket, target, { ...options, signal }))
          yield { ...line, ...about };
      } catch (error) {
        if (signal.aborted || !(error instanceof Error)) throw error;
        yield { error: error.message, ...about };
      }
    }
    yield { isComplete: true };
  });
}
