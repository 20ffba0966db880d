/**
 * Assembles the object store from its operations. Each operation is implemented in its own file, and all share one
 * `StoreContext`.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { scheduleByTimers, type Schedule } from '../../shared/base/index.js';
import type { BucketSettings } from '../../shared/bucket/index.js';
import type { XlVersionEntry } from '../../shared/format/index.js';
import { JobManager, type JobListener, Throttle, type Jobs } from '../jobs/index.js';
import { Activity } from './activity.js';
import { Admission } from './buckets/admission.js';
import { BucketSettingsFile } from './settings/bucket-settings.js';
import { Buckets } from './buckets/buckets.js';
import { bucketCapacity } from './buckets/capacity.js';
import { Quotas, type QuotaLedgers } from './buckets/quota.js';
import { RecentlyChecked } from './buckets/recently-checked.js';
import { inUse, objectRef, poolsToList, underLock, type HealNotices, type StoreContext } from './context.js';
import { DamageNotices } from './heal/damage-notices.js';
import { StoreHealing, type HealingOptions } from './heal/healing.js';
import { reportingUnreadable } from './losses/failed-reads.js';
import type { Healing } from './heal/types.js';
import { listObjects, listObjectVersions } from './list/list.js';
import { listParts } from './multipart/list-parts.js';
import { expireUploads, listUploads } from './multipart/list-uploads.js';
import { completedUpload, findUpload } from './multipart/upload.js';
import { LockTime } from './lock-time.js';
import { recentDriveInfo } from './transfer/recent-drive-info.js';
import { ReplacedCopies, replacedCopiesHook } from './pools/replaced-copies.js';
import { announcePools, openPools } from './pools/open-pools.js';
import { rememberPools } from './pools/pool-list.js';
import { PoolStates } from './pools/pool-states.js';
import type { Pools } from './pools/types.js';
import { openObject, readHistory, statObject } from './get.js';
import { Latency } from './read/latency.js';
import type { RecorderOptions } from './write/change-recorder.js';
import { versionRecords, type VersionRecords } from './replication/version-records.js';
import { expiryIn } from './scan/bucket-expiry.js';
import type { ScanHook } from './scan/hooks.js';
import { openVisitors } from './scan/visitors.js';
import { DEFAULT_SPEEDS } from './speeds.js';
import { StoreTiering, type TieringOptions } from './tier/tiering.js';
import type { Tiering } from './tier/types.js';
import { importVersion, importVersions, type ImportOptions } from './write/import-version.js';
import type { VersionSource } from './transfer/version-source.js';
import type { DeleteResult, ObjectStore, Tiers, GuardedChanges } from './types.js';
import { DriveQueues } from './encode/drive-queues.js';
import { RunningUploads } from './encode/running-uploads.js';
import { spoolBody } from './write/spool.js';
import { keyVersions } from './commit/key-versions.js';
import { recover, type RecoveryReport } from './commit/recovery.js';
import type { Guard, Locker } from '../cluster/index.js';
import { documentsOf } from './documents.js';

export interface StoreOptions
  extends
    Pick<HealingOptions, 'cluster' | 'isBusy' | 'speeds'>,
    Pick<TieringOptions, 'onTierEvent' | 'forwardTierWork'>,
    Pick<StoreContext, 'deployment' | 'locker' | 'clock' | 'random' | 'log' | 'isIsolated'> {
  /** Notifies other servers on the same drives that a bucket changed. Resolves when all reachable ones know. */
  readonly announceBucket?: (bucket: string) => Promise<void>;
  /** Notifies the other servers that a drive has been healed. */
  readonly announceDrives?: () => Promise<void>;
  /** Makes the other processes reload the state of the pools. False if one of them did not confirm it. */
  readonly announcePools?: (() => Promise<boolean>) | undefined;
  /** Timers for background work. Defaults to the process's timers. */
  readonly schedule?: Schedule;
  /** Receives the damage that operations detect. Defaults to the store's own healing. */
  readonly notices?: HealNotices;
  /** Called for each lifecycle expiration. */
  readonly onExpired?: (expired: Expired) => Promise<void>;
  readonly onJob?: JobListener;
  /** Pause between scan cycles. Adaptive by default. */
  readonly scannerCycleMs?: (() => number | undefined) | undefined;
  /** Overrides the length of a day in lifecycle rules, for testing them. */
  readonly lifecycleDayMs?: number | undefined;
  /** Called after each change that concerns replication; the request waits for it. Never rejects. */
  readonly onRecorded?: RecorderOptions['onRecorded'];
  /** Access to the remote tiers. Without it, transitioned objects cannot be read. */
  readonly tiers?: Tiers | undefined;
  /**
   * Set in a request worker (an additional process that serves S3 requests): the accounts of bucket quota usage that
   * the node's main process keeps.
   */
  readonly quotas?: QuotaLedgers;
}

export interface Expired {
  readonly bucket: string;
  readonly key: string;
  /**
   * The version ID that the deletion named; undefined for a deletion without one, which expires the current version.
   */
  readonly asked: string | undefined;
  readonly result: DeleteResult;
}

/** The object store, plus the server's operations outside of requests. */
export interface Store extends ObjectStore {
  readonly locker: Locker;
  /**
   * Returns operations that commit only while the lock `guard` is still held. Use them for changes that were decided
   * under that lock.
   */
  under(guard: Guard): GuardedChanges;
  /**
   * Completes or drops interrupted writes on this server's drives, before the first request. With `abandonedMs`, also
   * covers writes begun since startup that have been idle for that long. Idempotent.
   */
  recover(options?: { readonly abandonedMs?: number; readonly signal?: AbortSignal }): Promise<RecoveryReport>;
  /** Saves the pool list in each pool, so that the next start can detect a missing pool. */
  rememberPools(): Promise<void>;
  readonly healing: Healing;
  readonly jobs: Jobs;
  readonly pools: Pools;
  readonly tiering: Tiering;
  /** The versions that a quorum holds of a key, in all pools, newest first. It takes no lock. Throws read-quorum. */
  keyVersions(bucket: string, key: string): Promise<readonly XlVersionEntry[]>;
  /**
   * Looks a key up once, and returns a `stat` and an `open` for reading many of its versions as of that lookup. The
   * key's inline data is kept in memory for them.
   */
  readHistory(bucket: string, key: string): Promise<Pick<ObjectStore, 'stat' | 'open'>>;
  readonly records: VersionRecords;
  readonly quotas: QuotaLedgers;
  /** Lets a feature act on every key that the scanner visits on this node. */
  addScanHook(hook: ScanHook): void;
  /** Invalidates a bucket's cached state after another server changed it. */
  forgetBucket(bucket: string): void;
  /**
   * Receives the changes and the damage that another process on the same drives reports. They trigger this process's
   * background work.
   */
  readonly reported: HealNotices & { changed(): void };
  /** Removes uploads initiated longer ago than this, and returns their number. */
  expireUploads(olderThanMs: number): Promise<number>;
  /** Creates a bucket with imported settings, unless it exists. */
  importBucket(bucket: string, settings: BucketSettings): Promise<void>;
  /** Stores a version with its ID, time, parts and metadata, and verifies the copy. */
  importVersion(source: VersionSource, options?: ImportOptions): Promise<void>;
  /** Like `importVersion`, for several versions of one key that the store lacks, in one transaction. */
  importVersions(sources: readonly VersionSource[]): Promise<void>;
  /** Tracks the drives that the running uploads of this process skip, for example because they were offline. */
  readonly runningUploads: Pick<StoreContext['uploads'], 'skippedDrives' | 'noteOffline'>;
  /** Resolves when no drive has a change in progress, including changes that were already acknowledged. */
  idle(): Promise<void>;
}

export function createStore(options: StoreOptions): Store {
  const { clock, schedule = scheduleByTimers } = options;
  const activity = new Activity(clock);
  const notices = new DamageNotices();
  const poolStates = new PoolStates((): StoreContext => context);
  const context = contextOf(options, notices, poolStates);
  const objects = documentsOf(context);
  const settings = new BucketSettingsFile({ objects, clock, announce: options.announceBucket });
  const quotas = new Quotas({ objects, clock, settings, node: options.quotas });
  const admission = new Admission(context, settings, quotas, options.onRecorded);
  const tiering = new StoreTiering({ ...options, context, settings, schedule, rescan: () => activity.change() });
  const expire: ObjectStore['delete'] = async (bucket, key, wanted) => {
    const result = await admission.delete(bucket, key, { ...wanted, isLocal: true });
    await options.onExpired?.({ bucket, key, asked: wanted.versionId, result });
    return result;
  };
  const reading = <Args extends readonly unknown[], Result>(read: (...args: Args) => Promise<Result>) =>
    activity.reading(reportingUnreadable(context, read));
  const listings = listingsOf(context, settings, poolStates);
  const buckets = new Buckets({ context, settings });
  const checked = new RecentlyChecked((bucket) => buckets.check(bucket), clock);
  const bucketLists = bucketListsOf(buckets, checked);
  const { cluster, onJob, isBusy = () => activity.isBusy, speeds = () => DEFAULT_SPEEDS } = options;
  const node = cluster?.node ?? '';
  const activeThrottles = new Set<Throttle>();
  const jobs = new JobManager(
    { ...context, schedule, objects, onJob, node, announce: async () => cluster?.announce('jobs') },
    new Throttle({ clock, schedule, isBusy, speed: () => speeds().jobs, active: activeThrottles }),
  );
  const expiryOf = expiryIn(context, settings, activity.working(tiering.following('deletion', expire)));
  const expiryHook: ScanHook = (scan) =>
    scan.isClockSuspect ? undefined : expiryOf(scan.bucket, scan.nowMs, scan.fail, scan.totals);
  const endReads = (): Promise<boolean> => announcePools(poolStates, options);
  const copiesHook = replacedCopiesHook(context, endReads);
  const hooks: ScanHook[] = options.isIsolated === true ? [] : [expiryHook, tiering.scanHook, copiesHook];
  const healing = new StoreHealing({
    context,
    notices,
    replacedCopies: options.isIsolated === true ? undefined : new ReplacedCopies(context, endReads, schedule),
    listBuckets: bucketLists.listBuckets,
    schedule,
    objects,
    activity,
    announceDrives: options.announceDrives,
    cycleMs: options.scannerCycleMs,
    cluster,
    isBusy,
    activeThrottles,
    speeds,
    visitorsOf: (scan) => openVisitors(hooks, scan, settings, context.log),
  });
  const followers = { activity, quotas, tiering, checked, healing };
  return {
    ...changesOf(buckets, admission, followers),
    locker: context.locker,
    under(guard) {
      const guarded = underLock(context, guard);
      return changesOf(
        new Buckets({ context: guarded, settings }),
        new Admission(guarded, settings, quotas, options.onRecorded),
        followers,
      );
    },
    ...bucketLists,
    capacity: async (bucket) =>
      bucketCapacity({ deployment: inUse(context), objects }, bucket, await settings.read(bucket)),
    async bucketSettings(bucket) {
      await checked.check(bucket);
      return settings.read(bucket);
    },

    admitPut: admission.admitPut,
    spool: activity.reading((bucket, key, body, signal) => spoolBody(context, bucket, key, body, signal)),
    stat: reading((bucket, key, stat) => statObject(context, bucket, key, stat)),
    open: reading((bucket, key, open) => openObject(context, bucket, key, open)),
    updateMetadata: activity.changing(admission.updateMetadata),
    setLock: activity.changing(admission.setLock),
    updateReplica: activity.changing(admission.updateReplica),
    requestRestore: activity.changing(tiering.requestRestore),
    configuredTiers: async () => (await options.tiers?.configured()) ?? new Map(),
    tiering,
    keyVersions: async (bucket, key) => keyVersions(context, objectRef(bucket, key)),
    readHistory: (bucket, key) => readHistory(context, bucket, key),

    list: reportingUnreadable(context, listings.list),
    listVersions: reading(listings.listVersions),
    lostKeys: (bucket, prefix, after) => healing.losses.keys(bucket, prefix, after),
    mayBeLost: (bucket, key, readVersionId) => healing.mayBeLost(bucket, key, readVersionId),

    createUpload: admission.createUpload,
    putPart: activity.changing(admission.putPart),
    ...uploadReads(context),
    completeUpload: activity.changing(tiering.following('write', admission.completeUpload)),
    abortUpload: activity.changing(admission.abortUpload),

    rememberPools: () => rememberPools(context),
    healing,
    jobs,
    pools: openPools(poolStates, { ...options, ...context, jobs, schedule, healing, ...bucketLists }),
    records: versionRecords(context),
    quotas,
    addScanHook: (hook) => void hooks.push(hook),
    async recover(options) {
      const report = await recover(context, options);
      if (options?.abandonedMs === undefined) await healing.prepare();
      return report;
    },
    forgetBucket(bucket) {
      checked.invalidate(bucket);
      settings.invalidate(bucket);
      void quotas.bucketChanged(bucket);
    },
    reported: reportsTo(activity, notices),
    importBucket: (bucket, imported) => buckets.import(bucket, imported),
    importVersion: activity.working((source, imported) => importVersion(context, source, imported)),
    importVersions: activity.working((sources) => importVersions(context, sources)),
    expireUploads: (olderThanMs) => expireUploads(context, olderThanMs, (bucket) => settings.read(bucket)),
    runningUploads: context.uploads,
    idle: () => drivesIdle(context),
  };
}

function reportsTo(activity: Activity, notices: DamageNotices): Store['reported'] {
  return {
    changed: () => activity.change(),
    damaged: (set, volume, path, scan) => notices.damaged(set, volume, path, scan),
    healNow: (set, volume, path) => notices.healNow(set, volume, path),
    replaced: (set, bucket, key) => notices.replaced?.(set, bucket, key),
  };
}

function changesOf(
  buckets: Buckets,
  admission: Admission,
  {
    activity,
    quotas,
    tiering,
    checked,
    healing,
  }: { activity: Activity; quotas: Quotas; tiering: StoreTiering; checked: RecentlyChecked; healing: StoreHealing },
): GuardedChanges {
  return {
    makeBucket: activity.changing((bucket, make) => buckets.create(bucket, make)),
    async updateBucket(bucket, documents, updatedMs) {
      await buckets.update(bucket, documents, updatedMs);
      await quotas.bucketChanged(bucket);
      if (documents.has('LifecycleConfigXML')) activity.change();
    },
    deleteBucket: activity.changing(async (bucket, remove) => {
      checked.invalidate(bucket);
      await buckets.remove(bucket, remove);
      quotas.bucketDeleted(bucket);
      tiering.notify(bucket, '');
      checked.invalidate(bucket);
      await healing.losses.forgetBucket(bucket);
    }),
    put: activity.changing(tiering.following('write', admission.put)),
    delete: activity.changing(tiering.following('deletion', admission.delete)),
  };
}

async function drivesIdle({ deployment, driveQueues }: StoreContext): Promise<void> {
  for (const pool of deployment.pools) for (const set of pool.sets) await driveQueues.idle(set.drives);
}

function listingsOf(
  context: StoreContext,
  settings: BucketSettingsFile,
  poolStates: PoolStates,
): Pick<Store, 'list' | 'listVersions'> {
  return {
    list: async (bucket, list) => {
      const mayHoldDeleteMarkers = mayHideKeys(await settings.read(bucket));
      return poolStates.listing(async (readFirst) =>
        listObjects(await poolsToList(context, bucket), bucket, { ...list, mayHoldDeleteMarkers, readFirst }),
      );
    },
    listVersions: (bucket, list) =>
      poolStates.listing(async (readFirst) =>
        listObjectVersions(await poolsToList(context, bucket), bucket, { ...list, readFirst }),
      ),
  };
}

function uploadReads(
  context: StoreContext,
): Pick<Store, 'uploadInfo' | 'listParts' | 'listUploads' | 'completedUpload'> {
  return {
    uploadInfo: async (bucket, key, uploadId) => (await findUpload(context, bucket, key, uploadId)).info,
    listParts: (...request) => listParts(context, ...request),
    listUploads: (bucket, list) => listUploads(context, bucket, list),
    completedUpload: (bucket, key, uploadId) => completedUpload(context, bucket, key, uploadId),
  };
}

const OVERWRITE_SPACE_AGE_MAX_MS = 1000;

function contextOf(options: StoreOptions, notices: HealNotices, poolStates: PoolStates): StoreContext {
  return {
    ...options,
    driveQueues: new DriveQueues(),
    uploads: new RunningUploads(),
    metaLatency: new Latency(),
    dataLatency: new Latency(),
    notices: options.notices ?? notices,
    lockTime: new LockTime(options.clock),
    leavingPools: () => poolStates.current(),
    inUse: () => poolStates.inUse(),
    tracked: (read) => poolStates.track(read),
    recentInfo: recentDriveInfo(options.clock, OVERWRITE_SPACE_AGE_MAX_MS),
  };
}

/**
 * True if the bucket may have keys that a listing of objects hides: keys with only delete markers, or only the free
 * versions that transitioned objects have left.
 */
function mayHideKeys({ versioning, documents }: BucketSettings): boolean {
  return versioning !== 'unversioned' || Buffer.from(documents.get('LifecycleConfigXML') ?? []).includes('Transition>');
}

/** Each listing also counts as a recent check that its buckets exist. */
function bucketListsOf(buckets: Buckets, checked: RecentlyChecked) {
  return {
    listBuckets: () => checked.checkAll(() => buckets.list()),
    bucketNames: async () => (await checked.checkAll(() => buckets.names())).map(({ name }) => name),
  } satisfies Pick<Store, 'listBuckets' | 'bucketNames'>;
}
