/** Compares a bucket with one of its replication targets, and can queue versions to be sent again to repair them. */
import { digestOf, type Clock } from '../../shared/base/index.js';
import {
  changeTimeNs,
  decidingRules,
  isExistingFor,
  isPendingFor,
  isReplica,
  pendingSinceMs,
  remoteVersionOf,
  REPLICATED_PROPERTIES,
  siteArns,
  statusOf,
  withChangeTime,
  withStatus,
  type BucketSettings,
} from '../../shared/bucket/index.js';
import {
  compareFieldsOf,
  loadVerify,
  type Difference,
  type ListedVersion,
  type S3,
  type Side,
  type VerifyLine,
  type VerifyOptions,
} from '../../shared/client/index.js';
import { clientSize, encryptionKind, type Kms } from '../../engine/content/index.js';
import {
  decodeVersion,
  findName,
  isHidden,
  isPurged,
  msToNs,
  nsToMs,
  type Version,
} from '../../shared/format/index.js';
import { exportVersion, type RecordedChange, type Store } from '../../engine/store/index.js';
import { keyPages, sizeOf } from './pending.js';
import type { RemoteTarget } from './targets.js';
import { describeStored, openOutgoing } from './transfer/outgoing.js';

/**
 * The differences that sending again repairs: a target replaces a replica whose ETag differs, and updates the other
 * properties in place.
 */
const REPAIRABLE: readonly string[] = ['etag', ...REPLICATED_PROPERTIES];

export interface VerifyContext {
  readonly store: Pick<Store, 'records' | 'bucketSettings' | 'open'>;
  readonly kms: Kms | undefined;
  readonly clock: Clock;
  readonly s3: S3;
  readonly target: RemoteTarget;
  readonly bucket: string;
  readonly queue: (change: RecordedChange) => Promise<unknown>;
}

/** Errors from listing the local bucket or the target bucket are passed on to the caller. */
export async function* verifyTarget(context: VerifyContext, options: VerifyOptions): AsyncGenerator<VerifyLine, void> {
  const { store, bucket, s3, target } = context;
  const { compareBuckets, s3Side } = await loadVerify();
  const settings = await store.bucketSettings(bucket);
  const isJoined = siteArns(settings).includes(target.arn);
  yield* compareBuckets({
    ...options,
    isJoined,
    matchesMarkersByPosition: isJoined,
    planRepair: (line) => (isRepairable(target, line) ? () => repair(context, line) : undefined),
    source: localSide(context, settings, options),
    target: s3Side(s3, target.targetbucket, options),
    isMirrored: (key) => decidingRules(settings, key, undefined, ({ arn }) => arn === target.arn)[0]?.deletes === true,
  });
}

function localSide(context: VerifyContext, settings: BucketSettings, { prefix, signal }: VerifyOptions): Side {
  const { store, kms, bucket, target } = context;
  const isCovered = (key: string, version: Version): boolean => {
    if (statusOf(version, target.arn) !== undefined) return true;
    // A delete marker that a lifecycle rule created is not replicated, unless it is older than the replication rules.
    // `pendingSinceMs` takes that into account, and `isExistingFor` does not.
    return version.kind === 'delete-marker' && !isReplica(version)
      ? pendingSinceMs(settings, key, version, target.arn) !== undefined
      : isExistingFor(settings, key, version, target.arn);
  };
  const listed = (key: string, version: Version): ListedVersion => ({
    versionId: version.versionId,
    isDeleteMarker: version.kind === 'delete-marker',
    size: version.kind === 'object' ? clientSize(version) : 0,
    modifiedMs: nsToMs(version.modTimeNs),
    isOptional: !isCovered(key, version),
    ...(target.plainS3 === true && { targetVersionId: remoteVersionOf(version, target.arn) ?? '' }),
  });
  return {
    async *keys() {
      for await (const page of keyPages(store, bucket, { prefix, signal }))
        for (const { key, versions } of page)
          yield {
            key,
            versions: versions.filter((one) => !isHidden(one)).map((one) => listed(key, decodeVersion(one))),
          };
    },
    async describe(key, versionId, withBytes) {
      const entry = (await store.records.ofKey(bucket, key)).find(({ header }) => header.versionId === versionId);
      if (entry === undefined || isHidden(entry)) return 'absent';
      const version = decodeVersion(entry);
      if (version.kind !== 'object') return 'marker';
      if (encryptionKind(version.metaSys) === 'SSE-C') return 'sealed';
      const object = await openOutgoing(
        exportVersion(store, bucket, { ...version, key, isLatest: false }, signal),
        kms,
      );
      const facts = compareFieldsOf(
        describeStored(object),
        object.etag,
        findName(version.metaUser, 'x-amz-replication-status'),
      );
      return withBytes ? { ...facts, bytes: await digestOf(object.read({ start: 0, length: object.length })) } : facts;
    },
  };
}

function isRepairable({ plainS3 }: RemoteTarget, { difference, fields = [] }: Difference): boolean {
  const isReplaced = plainS3 !== true && (fields.includes('size') || fields.includes('time'));
  return difference === 'missing' || isReplaced || fields.some((name) => REPAIRABLE.includes(name));
}

/**
 * Sets the version's status for the target to PENDING, and queues it to be sent again. Deletes nothing on the target.
 */
async function repair(context: VerifyContext, { key, versionId, fields = [] }: Difference): Promise<void> {
  const { store, clock, bucket, target, queue } = context;
  const { arn } = target;
  let targets: RecordedChange['targets'] = [];
  await store.records.update(bucket, key, versionId, (current) => {
    if (current === undefined || isPurged(current.metaSys)) return undefined;
    const nowNs = msToNs(clock.now());
    // Set the change time of each differing property to the current time. The target keeps whichever change is later,
    // and could otherwise keep its own value.
    let { metaSys } = current;
    for (const property of REPLICATED_PROPERTIES)
      if (fields.includes(property) && changeTimeNs(current, property) < nowNs)
        metaSys = withChangeTime(metaSys, property, nowNs);
    targets = [isPendingFor(current, arn) ? { arn, count: 0, bytes: 0 } : { arn, count: 1, bytes: sizeOf(current) }];
    return withStatus({ ...current, metaSys }, arn, 'PENDING');
  });
  if (targets.length > 0) await queue({ bucket, key, targets });
}
