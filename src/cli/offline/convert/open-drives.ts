/**
 * Opens drives in any of MinIO's on-disk formats as an object store, without a server. Source drives are opened
 * read-only. An FS drive is a single drive of MinIO's FS mode, which has no erasure coding.
 */
import { resolve } from 'node:path';
import { SystemClock, systemRandom, UsageError, type Log } from '../../../shared/base/index.js';
import {
  allSets,
  LocalLocker,
  NewDirectories,
  openDeployment,
  parseDriveArguments,
  type DriveEndpoint,
} from '../../../engine/cluster/index.js';
import { DriveClaims, LocalDrive, requirePosix, type Drive } from '../../../engine/drive/index.js';
import { systemHosts } from '../../../shared/net/index.js';
import {
  Documents,
  createStore,
  fsFormatOf,
  FsStore,
  openFsStore,
  readPoolList,
  type ObjectStore,
  type Store,
} from '../../../engine/store/index.js';
import { expandLocations, lookAt } from '../format/observation.js';
import { loadServer } from '../format/server-setup.js';

/** The read operations that a conversion needs. */
export interface SourceStore extends Pick<ObjectStore, 'listBuckets' | 'bucketSettings' | 'open' | 'listVersions'> {
  /**
   * True if a version has more good shards than a read needs, and all agree with their parity. Its data is then intact
   * even if it does not match its ETag. Absent for an FS drive, which has no shards.
   */
  isConsistent?(bucket: string, key: string, versionId: string): Promise<boolean>;
  /** Absent for an FS drive, which has no versions. */
  readonly readHistory?: Store['readHistory'];
}

interface OpenedStore<T> {
  readonly store: T;
  close(): Promise<void>;
}

export interface OpenedSource extends OpenedStore<SourceStore> {
  readonly system: Documents;
  /** False for an FS drive. */
  readonly isErasureCoded: boolean;
}

interface OpenedDrives extends OpenedStore<Store> {
  /** The drives that are present. */
  readonly drives: readonly Drive[];
}

const NEVER = (): (() => void) => () => undefined;

/** Opens drives read-only. Throws a UsageError if they do not form a deployment. */
export async function openSource(paths: readonly string[], log: Log): Promise<OpenedSource> {
  const [only] = paths;
  if (only !== undefined && paths.length === 1 && (await fsFormatOf(only)) !== undefined)
    return {
      store: new FsStore(resolve(only)),
      close: () => Promise.resolve(),
      isErasureCoded: false,
      system: new Documents(openFsStore(resolve(only), 'it is being converted')),
    };
  await requireFormat(paths);
  const opened = await openDrives(paths, true, log, await setSizeOf(paths));
  const { store } = opened;
  return {
    ...opened,
    isErasureCoded: true,
    system: new Documents(store),
    store: {
      listBuckets: () => store.listBuckets(),
      bucketSettings: (bucket) => store.bucketSettings(bucket),
      open: (bucket, key, options) => store.open(bucket, key, options),
      listVersions: (bucket, options) => store.listVersions(bucket, options),
      readHistory: (bucket, key) => store.readHistory(bucket, key),
      isConsistent: (bucket, key, versionId) => isConsistent(store, bucket, key, versionId),
    },
  };
}

async function requireFormat(paths: readonly string[]): Promise<void> {
  const observations = await Promise.all(expandLocations(paths).map(lookAt));
  const [first] = observations;
  if (first?.failure === undefined) return;
  if (observations.every(({ failure }) => failure?.condition === 'missing' || failure?.condition === 'unformatted'))
    throw new UsageError(
      `${first.path} is not a drive of a deployment: ${first.failure.remark}`,
      'specify the directories that the server is started with',
    );
}

async function isConsistent(store: Store, bucket: string, key: string, versionId: string): Promise<boolean> {
  const look = { recursive: false, isDryRun: true, scan: 'parity', remove: false } as const;
  for await (const item of store.healing.heal({ bucket, prefix: key }, look)) {
    if (item.type !== 'object' || item.object !== key || item.versionId !== versionId) continue;
    const good = item.drives.filter(({ before }) => before === 'ok').length;
    return good > item.dataShards && item.drives.every(({ before }) => before !== 'corrupt');
  }
  return false;
}

/**
 * The number of drives per erasure set that the drives' format.json files record, as a value for
 * MINIO_ERASURE_SET_DRIVE_COUNT. Undefined if no file records one, or if the pools differ in set size. Each pool's set
 * size is then derived from its drive arguments, such as `/data{1...8}`. Throws a UsageError if the drives do not form
 * complete sets.
 */
async function setSizeOf(paths: readonly string[]): Promise<string | undefined> {
  const locations = expandLocations(paths);
  const observations = await Promise.all(locations.map(lookAt));
  const [size, ...others] = new Set(observations.flatMap(({ format }) => format?.sets[0]?.length ?? []));
  if (size === undefined || others.length > 0) return undefined;
  if (locations.length % size > 0)
    throw new UsageError(
      `these drives belong to erasure sets of ${size} drives, but ${locations.length} ` +
        `${locations.length === 1 ? 'is' : 'are'} specified`,
      'also specify the lost drives, using any placeholder path; the path does not need to exist',
    );
  return String(size);
}

const parsePaths = (paths: readonly string[], setDriveCount?: string): ReturnType<typeof parseDriveArguments> =>
  parseDriveArguments(paths, { listen: { host: '127.0.0.1', port: 0 }, hosts: systemHosts, setDriveCount });

/** Expands target arguments to directories. Throws a UsageError. */
export async function pathsOf(paths: readonly string[]): Promise<string[]> {
  const { pools } = await parsePaths(paths);
  return pools.flatMap((pool) => pool.drives.map(({ path }) => path));
}

/** Opens drives to write to; new ones are formatted. Throws a UsageError. */
export async function openTarget(paths: readonly string[], log: Log): Promise<OpenedDrives> {
  requirePosix('convert drives');
  await (await loadServer()).refuseRunningMinio(await pathsOf(paths), log);
  const opened = await openDrives(paths, false, log);
  // Recovers the interrupted writes of an earlier run that was killed.
  await opened.store.recover();
  await opened.store.rememberPools();
  return opened;
}

async function openDrives(
  paths: readonly string[],
  isReadOnly: boolean,
  log: Log,
  setDriveCount?: string,
): Promise<OpenedDrives> {
  const { pools, nodes } = await parsePaths(paths, setDriveCount);
  if (nodes.length > 0)
    throw new UsageError(
      'drives on other machines cannot be converted remotely',
      'run the command on the machine that has the drives, or specify the alias of a running server',
    );
  const tools = { clock: new SystemClock(), random: systemRandom, log };
  const folders = new NewDirectories();
  const opened = await openDeployment({
    ...tools,
    layouts: pools,
    openDrive: ({ path }: DriveEndpoint) => new LocalDrive(path, { isReadOnly }),
    makeFolder: (endpoint) => folders.make(endpoint),
    removeFolder: (endpoint) => folders.remove(endpoint),
    allowRootDrive: true,
    isReadOnly,
    ...(!isReadOnly && { claims: new DriveClaims(log) }),
    readPoolList: (pool) => readPoolList(pool, tools),
    monitor: { intervalMs: 60_000, schedule: NEVER },
  });
  const store = createStore({
    ...tools,
    deployment: opened.deployment,
    locker: new LocalLocker(),
    ...(isReadOnly && { schedule: NEVER }),
  });
  const close = async (): Promise<void> => {
    await store.healing.close();
    await store.idle();
    await opened.close();
  };
  return {
    store,
    close,
    drives: allSets(opened.deployment).flatMap((set) => set.drives.flatMap((drive) => drive ?? [])),
  };
}
