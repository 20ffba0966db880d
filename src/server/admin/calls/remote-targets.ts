/** The remote targets of a bucket. Responses never contain their secrets. */
import type { NewTarget, RemoteTarget, TargetStatus } from '../../replication/index.js';
import { defineSchema, type SchemaOutput } from '../../../shared/encoding/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readSealed, requiredParameter, validMembers } from '../sealed.js';
import { nanoseconds, ZERO_TIME } from '../drive-json.js';

const targetSchema = defineSchema((v) => {
  const text = v.nullish(v.pipe(v.string(), v.maxLength(8192)), '');
  const flag = v.nullish(v.boolean(), false);
  const amount = v.nullish(v.pipe(v.number(), v.safeInteger(), v.minValue(0)), 0);
  // For the fields that are accepted but ignored. To update a target, clients send back the whole entry from the list
  // of targets, including its read-only fields.
  const reported = v.optional(v.unknown());
  const options = { ignoreCase: true };
  return v.fields(
    {
      arn: text,
      sourcebucket: text,
      endpoint: text,
      secure: flag,
      credentials: v.nullish(
        v.fields({ accessKey: text, secretKey: text, sessionToken: text, expiration: reported }, options),
      ),
      targetbucket: text,
      type: v.nullish(v.oneOf(['replication', '']), ''),
      path: v.nullish(v.oneOf(['on', 'off', 'auto', ''], options), ''),
      api: v.nullish(v.oneOf(['s3v4', ''], options), ''),
      region: v.nullish(v.pipe(v.string(), v.regex(/^[\w-]{0,64}$/, 'expected the name of a region')), ''),
      bandwidthlimit: amount,
      replicationSync: flag,
      storageclass: v.nullish(v.pipe(v.string(), v.regex(/^[\w.-]{0,64}$/, 'expected a storage class')), ''),
      healthCheckDuration: amount,
      disableProxy: flag,
      edge: v.nullish(v.literal(false, 'edge replication is not supported')),
      edgeSyncBeforeExpiry: v.nullish(v.literal(false, 'edge replication is not supported')),
      resetBeforeDate: reported,
      resetID: reported,
      totalDowntime: reported,
      lastOnline: reported,
      isOnline: reported,
      latency: reported,
      deploymentID: reported,
      offlineCount: reported,
      plainS3: reported,
    },
    options,
  );
});

type SentTarget = SchemaOutput<typeof targetSchema>;

export async function setRemoteTarget({ replication }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const bucket = requiredParameter(request, 'bucket');
  const sent = validMembers(targetSchema, await readSealed(request));
  const { path, region, bandwidthlimit, replicationSync, storageclass, healthCheckDuration, disableProxy } = sent;
  const has = (name: string): boolean => request.query.get(name) === 'true';
  if (has('update')) {
    await replication.configuration.updateTarget(bucket, sent.arn, {
      ...(has('creds') && addressOf(sent)),
      ...(has('sync') && { replicationSync }),
      ...(has('proxy') && { disableProxy }),
      ...(has('bandwidth') && { bandwidthlimit }),
      ...(has('healthcheck') && { healthCheckDuration }),
      ...(has('path') && { path }),
    });
    return { json: sent.arn };
  }
  const settings = { path, region, bandwidthlimit, replicationSync, storageclass, healthCheckDuration, disableProxy };
  const target = { ...addressOf(sent), ...settings, type: 'replication', api: 's3v4' };
  return { json: await replication.configuration.addTarget(bucket, target) };
}

function addressOf(sent: SentTarget): Pick<NewTarget, 'endpoint' | 'secure' | 'targetbucket' | 'credentials'> {
  const { endpoint, secure, targetbucket } = sent;
  const { accessKey = '', secretKey = '', sessionToken = '' } = sent.credentials ?? {};
  // The error message does not quote the endpoint, because a mistyped URL may contain the secret key.
  if (!/^[\w.:[\]-]+$/.test(endpoint) || !URL.canParse(`http://${endpoint}`))
    throw invalidArgument('The endpoint of a remote target must be HOST or HOST:PORT.');
  if (!/^[a-zA-Z0-9][\w.-]{1,254}$/.test(targetbucket)) throw invalidArgument('The target bucket name is not valid.');
  if (accessKey === '' || secretKey === '')
    throw invalidArgument('A remote target needs an access key and a secret key.');
  return {
    endpoint,
    secure,
    targetbucket,
    credentials: { accessKey, secretKey, ...(sessionToken && { sessionToken }) },
  };
}

export async function listRemoteTargets(context: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const { replication, store } = context;
  const [bucket, type] = [query.get('bucket') ?? '', query.get('type') ?? ''];
  const buckets = bucket === '' ? (await store.listBuckets()).map(({ name }) => name) : [bucket];
  const targets: RemoteTarget[] = [];
  for (const name of buckets) targets.push(...(await replication.configuration.read(name)).targets);
  const statuses = (await replication.status(bucket || undefined)).targets;
  const statusOf = ({ sourcebucket, arn }: RemoteTarget): TargetStatus | undefined =>
    statuses.find((status) => status.arn === arn && status.bucket === sourcebucket);
  return {
    json: targets
      .filter((target) => type === '' || target.type === type)
      .map((target) => ({
        ...target,
        credentials: { accessKey: target.credentials.accessKey },
        ...wireHealth(statusOf(target)),
      })),
  };
}

/** @param status undefined for a target that no enabled rule uses, and that is therefore not checked */
function wireHealth(status: TargetStatus | undefined): object {
  const { current = 0, average = 0, max = 0 } = status?.latencyMs ?? {};
  return {
    isOnline: status?.online ?? false,
    lastOnline: status?.lastOnline ?? ZERO_TIME,
    totalDowntime: nanoseconds((status?.downtimeSeconds ?? 0) * 1000),
    offlineCount: status?.offlineCount ?? 0,
    latency: { curr: nanoseconds(current), avg: nanoseconds(average), max: nanoseconds(max) },
  };
}

export async function removeRemoteTarget({ replication }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  await replication.configuration.removeTarget(requiredParameter(request, 'bucket'), requiredParameter(request, 'arn'));
  return { empty: 204 };
}
