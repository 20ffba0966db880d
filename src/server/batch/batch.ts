/**
 * Starts batch jobs, and runs them for the jobs module. That module divides a job into tasks, at most one for each
 * erasure set, and stores their progress.
 */
import { isStorageError, redactedUrl, StorageError } from '../../shared/base/index.js';
import { allSets } from '../../engine/cluster/index.js';
import { openDocument, sealDocument } from '../../engine/content/index.js';
import type { Job, JobKind, JobStatus } from '../../engine/jobs/index.js';
import type { Delegation } from '../s3/index.js';
import { readDefinition, type Definition } from './definition/definition.js';
import { definitionDocument } from './definition/stored.js';
import { expire, planExpiry, type PlannedDeletion } from './expire.js';
import { checkKeyrotate, keyrotate } from './keyrotate.js';
import { Starter } from './permissions.js';
import { pull } from './pull.js';
import { push } from './push.js';
import { checkReplicate, RemoteBucket } from './remote.js';
import { notify } from './report.js';
import { Run } from './run.js';
import { BatchError, type BatchRunTools, type BatchTools } from './types.js';

export { batchTypeOf, countsOf, jobMetric } from './report.js';

/** The context in which the KMS encrypts a job's definition. Decryption must name the same one. */
const SEAL_PATH = 'mts/batch-job';

interface BatchParams {
  /** The definition's JSON in base64. It contains secrets, so it is encrypted if the server has a KMS. */
  readonly sealed: string;
  readonly described: string;
  readonly delegation: Delegation;
  readonly startedMs: number;
  readonly isBySet: boolean;
}

/** Throws BatchError, JobError, bucket-not-found. */
export async function startBatch(tools: BatchTools, yaml: Uint8Array, delegation: Delegation): Promise<JobStatus> {
  const { store, deployment, clock, random, kms } = tools;
  const startedMs = clock.now();
  const { definition, described } = readDefinition(yaml, startedMs);
  await check(tools, definition, new Starter(tools, delegation));
  // Give each erasure set its own task only if there is one pool. With several, a key can move between sets or have
  // versions in more than one, so a single task lists the whole bucket.
  const isBySet =
    deployment.pools.length === 1 && !(definition.type === 'replicate' && definition.direction === 'pull');
  const sealed = Buffer.from(await sealDocument(definitionDocument.encode(definition), SEAL_PATH, kms));
  return store.jobs.start<BatchParams>({
    kind: `batch-${definition.type}`,
    id: `${definition.type}-${Buffer.from(random.bytes(8)).toString('hex')}`,
    params: { sealed: sealed.toString('base64'), described, delegation, startedMs, isBySet },
    description: descriptionOf(definition),
    sets: isBySet ? undefined : allSets(deployment).slice(-1),
    startedBy: delegation.accessKey,
  });
}

/** The versions that an expire job would delete, in one array for each key. Throws as `startBatch` does. */
export async function dryRun(
  tools: BatchTools,
  yaml: Uint8Array,
  delegation: Delegation,
): Promise<AsyncIterable<readonly PlannedDeletion[]>> {
  const { definition } = readDefinition(yaml, tools.clock.now());
  if (definition.type !== 'expire') throw new BatchError('invalid', 'Only expire jobs have a dry run.');
  const starter = new Starter(tools, delegation);
  await check(tools, definition, starter);
  return planExpiry(tools, definition, starter);
}

/** The job's YAML without its secrets. */
export async function describeBatch({ store }: BatchTools, id: string): Promise<string> {
  const { described } = (await store.jobs.params(id)) as BatchParams;
  // The stored YAML was redacted when the job started. Redact its `endpoint` URLs again, because an earlier release of
  // mts left their paths in, and a path may contain a secret.
  return described.replace(/(?<=^ *endpoint: ["']?)\w+:\/\/.*?(?=["']?$)/gm, redactedUrl);
}

async function check(tools: BatchTools, definition: Definition, starter: Starter): Promise<void> {
  await starter.requireFor(definition);
  await tools.store.bucketSettings(definition.bucket);
  if (definition.type === 'replicate') await checkReplicate(tools, definition);
  if (definition.type === 'keyrotate') await checkKeyrotate(tools, definition);
}

function descriptionOf(definition: Definition): string {
  const { bucket, prefixes } = definition;
  const prefix = prefixes.length === 1 ? prefixes.join() : `{${prefixes.length} prefixes}`;
  if (definition.type !== 'replicate') return `${bucket}/${prefix}`;
  const { direction, remote, targetPrefix } = definition;
  const names = [bucket, `${remote.url}/${remote.bucket}`];
  const [source, target] = direction === 'push' ? names : names.reverse();
  return `${source}/${prefix} to ${target}/${targetPrefix}`;
}

export function batchJob(tools: BatchRunTools): JobKind<BatchParams> {
  return {
    paramsSchema: (v) => {
      const text = v.string();
      const client = v.openFields({
        address: text,
        unverifiedAddresses: v.array(text),
        isSecure: v.boolean(),
        scheme: v.oneOf(['http', 'https']),
      });
      const headers = v.openFields({ 'user-agent': text, referer: text });
      const delegation = v.openFields({
        accessKey: text,
        user: text,
        userCreatedAt: v.optional(text),
        client,
        headers,
      });
      return v.openFields({ sealed: text, described: text, delegation, startedMs: v.number(), isBySet: v.boolean() });
    },
    async run(task, job) {
      const { params } = job;
      try {
        const definition = await openDefinition(tools, job);
        const options = { ...params, tools, task, starter: new Starter(tools, params.delegation) };
        await options.starter.requireFor(definition);
        if (definition.type === 'expire') await expire(new Run({ ...options, definition }));
        else if (definition.type === 'keyrotate') await keyrotate(new Run({ ...options, definition }));
        else {
          const remote = new RemoteBucket(tools, definition);
          const copy = definition.direction === 'push' ? push : pull;
          await copy(new Run({ ...options, definition }), remote).finally(() => remote.close());
        }
        // Fail the job if its bucket was deleted meanwhile: iterating over a deleted bucket's keys ends without an
        // error.
        await tools.store.bucketSettings(definition.bucket);
      } catch (error) {
        // Just after a restart, the IAM data may not be loaded yet, or the KMS may be unreachable. Report that as a
        // timeout, after which the jobs module retries the task instead of failing it.
        throw isStorageError(error, 'not-initialized', 'kms-away')
          ? new StorageError('timed-out', error.message)
          : error;
      }
    },
    async finish(job, status) {
      await notify(tools, await openDefinition(tools, job), status);
    },
  };
}

async function openDefinition({ kms }: BatchTools, { id, params: { sealed } }: Job<BatchParams>): Promise<Definition> {
  const bytes = await openDocument(Buffer.from(sealed, 'base64'), SEAL_PATH, { kms });
  if (bytes === undefined) throw new BatchError('invalid', 'The job definition cannot be decrypted with this KMS.');
  return definitionDocument.decode(bytes, `mts/jobs/${id}`);
}
