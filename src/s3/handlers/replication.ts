/** The replication configuration of a bucket. */
import { parseReplication } from '../../bucket/index.js';
import type { Replication } from '../../replication/index.js';
import { S3Error } from '../errors.js';
import type { Handler, S3Context } from '../handler.js';
import type { DocumentParameters } from '../parameters/bucket.js';
import { readDocument } from '../request/document-body.js';

/** Decided by the request line: request workers pass these to their node, which runs replication. */
export const isReplicationCall = (url: string): boolean => /[?&]replication(-[a-z-]+)?(=|&|$)/.test(url);

function replicationOf({ replication }: S3Context): Replication {
  if (replication !== undefined) return replication;
  throw new S3Error('NotImplemented', 'Bucket replication is not available on this server.');
}

export const putBucketReplication: Handler<DocumentParameters> = async (context, { bucket, body }, { claims }) => {
  await context.store.bucketSettings(bucket);
  const rules = parseReplication(await readDocument(body, claims));
  await replicationOf(context).configuration.setRules(bucket, rules);
  return { status: 200 };
};

/** 200 as in MinIO: its clients take any other status for a failure. */
export const deleteBucketReplication: Handler = async (context, { bucket }) => {
  await context.store.bucketSettings(bucket);
  await replicationOf(context).configuration.removeAll(bucket);
  return { status: 200 };
};

export const checkBucketReplication: Handler = async (context, { bucket }) => {
  await replicationOf(context).configuration.check(bucket);
  return { status: 200 };
};
