/**
 * Reads and changes a bucket's replication rules and their remote targets. The server stores the two separately, and a
 * rule refers to its target by ARN.
 */
import { randomBytes } from 'node:crypto';
import { isStorageError, suggestion, UsageError } from '../../../shared/base/index.js';
import {
  checkReplication,
  parseReplication,
  replicationDocument,
  type ReplicationRule,
} from '../../../shared/bucket/index.js';
import { isS3Error, md5Header, parseAliasUrl, readText } from '../../../shared/client/index.js';
import type { Alias, RemoteTarget, ReplicationAdmin, S3, TargetPart } from '../../../shared/client/index.js';

export async function getRules(s3: S3, bucket: string): Promise<readonly ReplicationRule[]> {
  try {
    const { body } = await s3.request({ method: 'GET', bucket, query: { replication: '' } });
    return parseReplication(Buffer.from(await readText(body)), 'stored');
  } catch (error) {
    if (isS3Error(error, 'ReplicationConfigurationNotFoundError')) return [];
    throw error;
  }
}

/**
 * If `rules` is empty, the replication configuration is deleted, and the server then removes the remote targets too.
 */
export async function putRules(s3: S3, bucket: string, rules: readonly ReplicationRule[]): Promise<void> {
  const body = Buffer.from(replicationDocument(rules));
  const change =
    rules.length === 0 ? ({ method: 'DELETE' } as const) : ({ method: 'PUT', body, headers: md5Header(body) } as const);
  await readText((await s3.request({ ...change, bucket, query: { replication: '' }, attempts: 1 })).body);
}

const KINDS = ['delete', 'delete-marker', 'existing-objects', 'metadata-sync'];

type Kinds = Pick<ReplicationRule, 'deletes' | 'deleteMarkers' | 'existingObjects' | 'replicaModifications'>;

/** The value of `--replicate`; whatever it does not list is off. */
export function parseKinds(text: string): Kinds {
  const kinds = text
    .split(',')
    .map((kind) =>
      kind
        .trim()
        .toLowerCase()
        .replace(/^replica-/, ''),
    )
    .filter(Boolean);
  const unknown = kinds.find((kind) => !KINDS.includes(kind));
  if (unknown !== undefined)
    throw new UsageError(`Invalid --replicate value \`${unknown}\`; ${suggestion(unknown, KINDS)}`);
  return {
    deletes: kinds.includes('delete'),
    deleteMarkers: kinds.includes('delete-marker'),
    existingObjects: kinds.includes('existing-objects'),
    replicaModifications: kinds.includes('metadata-sync'),
  };
}

type TargetAddress = Pick<RemoteTarget, 'endpoint' | 'secure' | 'credentials' | 'targetbucket'>;

/**
 * Parses `ALIAS/BUCKET` or `https://ACCESSKEY:SECRETKEY@host/BUCKET`. Error messages never quote `text`, because it may
 * contain a secret key.
 */
export function parseRemoteBucket(text: string, findAlias: (name: string) => Alias | undefined): TargetAddress {
  const [, server = '', targetbucket = ''] = /^(.+)\/([^/@]+)\/?$/s.exec(text) ?? [];
  const isUrl = /^https?:\/\/./i.test(server);
  const alias = isUrl ? parseAliasUrl('remote', server, 'flag', 'The server in --remote-bucket') : findAlias(server);
  if (alias?.credentialProvider !== undefined || alias?.sessionToken !== undefined)
    throw new UsageError(
      'Temporary credentials and credential providers cannot be used for a remote target.',
      'Use an access key.',
    );
  if (alias === undefined || alias.accessKey === '' || alias.secretKey === '')
    throw new UsageError(
      '--remote-bucket needs a server with credentials, and a bucket.',
      'Use ALIAS/BUCKET with an existing alias, or https://ACCESSKEY:SECRETKEY@host:port/BUCKET.',
    );
  const { host, protocol } = new URL(alias.url);
  const credentials = { accessKey: alias.accessKey, secretKey: alias.secretKey };
  return { endpoint: host, secure: protocol === 'https:', credentials, targetbucket };
}

function checked(rules: readonly ReplicationRule[]): readonly ReplicationRule[] {
  try {
    checkReplication(rules);
    return rules;
  } catch (error) {
    throw isStorageError(error) ? new UsageError(error.message) : error;
  }
}

export type NewRule = Omit<ReplicationRule, 'id' | 'arn' | 'priority'> & {
  readonly id: string | undefined;
  readonly priority: number | undefined;
};

/** Returns the rule's ID. A new target is removed again if the rule is rejected. */
export async function addRule(
  admin: ReplicationAdmin,
  bucket: string,
  wanted: NewRule,
  target: RemoteTarget,
): Promise<string> {
  const rules = await getRules(admin.s3, bucket);
  const id = wanted.id || randomBytes(10).toString('hex');
  const priority = wanted.priority ?? Math.max(-1, ...rules.map((rule) => rule.priority)) + 1;
  const withRule = (arn: string): readonly ReplicationRule[] => [...rules, { ...wanted, id, priority, arn }];
  checked(withRule('arn:minio:replication::new:target'));
  const arn = await admin.setTarget(bucket, target);
  try {
    await putRules(admin.s3, bucket, withRule(arn));
  } catch (error) {
    if (!rules.some((rule) => rule.arn === arn)) await admin.removeTarget(bucket, arn).catch(() => undefined);
    throw error;
  }
  return id;
}

function findRule(rules: readonly ReplicationRule[], id: string): ReplicationRule {
  const rule = rules.find((one) => one.id === id);
  if (rule !== undefined) return rule;
  throw new UsageError(`Replication rule \`${id}\` does not exist.`, 'See `mts replicate list`.');
}

const PARTS: Readonly<Record<TargetPart, keyof RemoteTarget>> = {
  creds: 'credentials',
  sync: 'replicationSync',
  proxy: 'disableProxy',
  bandwidth: 'bandwidthlimit',
  healthcheck: 'healthCheckDuration',
  path: 'path',
};

export async function updateRule(
  admin: ReplicationAdmin,
  bucket: string,
  id: string,
  change: { readonly rule: Partial<ReplicationRule>; readonly target: Partial<RemoteTarget> },
): Promise<void> {
  const rules = await getRules(admin.s3, bucket);
  const before = findRule(rules, id);
  const changed = checked(rules.map((rule) => (rule === before ? { ...rule, ...change.rule } : rule)));
  const parts = (Object.keys(PARTS) as TargetPart[]).filter((part) => PARTS[part] in change.target);
  if (parts.length > 0) {
    const target = (await admin.targets(bucket)).find(({ arn }) => arn === before.arn);
    if (target === undefined) throw new UsageError(`The remote target of rule \`${id}\` does not exist.`);
    if ((change.target.targetbucket ?? target.targetbucket) !== target.targetbucket)
      throw new UsageError('The target bucket of a rule cannot be changed.', 'Add a new rule and remove this one.');
    await admin.setTarget(bucket, { ...target, ...change.target }, parts);
  }
  if (Object.keys(change.rule).length > 0) await putRules(admin.s3, bucket, changed);
}

/** Also removes the rule's target, unless another rule uses it. */
export async function removeRule(admin: ReplicationAdmin, bucket: string, id: string): Promise<void> {
  const rules = await getRules(admin.s3, bucket);
  const removed = findRule(rules, id);
  const kept = rules.filter((rule) => rule !== removed);
  await putRules(admin.s3, bucket, kept);
  if (kept.length > 0 && !kept.some(({ arn }) => arn === removed.arn)) await admin.removeTarget(bucket, removed.arn);
}

/** The ARN that was given, or that of the bucket's only target. */
export async function chosenArn(s3: S3, bucket: string, given: string | undefined): Promise<string> {
  const arns = [...new Set((await getRules(s3, bucket)).map(({ arn }) => arn))];
  const arn = given === undefined && arns.length === 1 ? arns[0] : arns.find((one) => one === given);
  if (arn !== undefined) return arn;
  if (arns.length === 0) throw new UsageError(`The bucket ${bucket} has no replication rules.`);
  throw new UsageError('--remote-bucket must be the ARN of a target.', `The targets are: ${arns.join(', ')}.`);
}
