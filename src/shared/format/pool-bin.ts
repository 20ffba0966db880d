/**
 * The system object `pool.bin`, on every pool: u16 LE 1, u16 LE 1, then a msgpack map: `v` int 1, `pls` array of maps
 * {`id` int, `cl` str (the pool's arguments), `lu` time, `dec` nil or a map about its decommissioning}.
 * mts adds `mtsId` str to each pool's map, which MinIO skips when it reads and drops when it writes.
 */
import { corrupt } from './corrupt.js';
import { HEAD, readerAfterHead } from './msgpack/head.js';
import { eachMember, MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';
import { ZERO_TIME_NS } from './time.js';

const ONLY_MTS_VERSION = 1000;

interface Decommission {
  readonly startedNs: bigint;
  readonly isComplete: boolean;
  readonly isFailed: boolean;
  readonly isCanceled: boolean;
  /** The encoded map, to be written back as it is. */
  readonly encoded: Uint8Array;
}

export interface PoolState {
  readonly index: number;
  readonly commandLine: string;
  /** The UUID of the pool's first drive. It identifies the pool even if the pool's command-line arguments change. */
  readonly id?: string | undefined;
  readonly lastUpdateNs: bigint;
  readonly decommission?: Decommission;
}

/**
 * True if a pool must not receive new data: its decommission was started and not canceled. That includes a failed
 * decommission: MinIO resumes it at startup and skips the finished buckets, so new objects in those buckets would never
 * be moved.
 */
export function isDecommissioning(pool: PoolState): boolean {
  return pool.decommission !== undefined && !pool.decommission.isCanceled;
}

/** True if the entry describes this pool. Only an entry without an ID is recognized by its arguments. */
export function isEntryOf(entry: PoolState, pool: Pick<PoolState, 'id' | 'commandLine'>): boolean {
  return entry.id === undefined ? entry.commandLine === pool.commandLine : entry.id === pool.id;
}

/** The pools of a deployment. Throws metadata-corrupt. */
export function decodePoolBin(bytes: Uint8Array): PoolState[] {
  const reader = readerAfterHead(bytes, 'pool.bin');
  let pools: PoolState[] = [];
  eachMember(reader, (name) => {
    if (name === 'v') {
      const version = reader.int();
      if (version !== 1 && version !== ONLY_MTS_VERSION)
        throw corrupt(`pool.bin has the unsupported version ${version}; expected 1`);
      return true;
    }
    if (name !== 'pls') return false;
    pools = pools.concat(reader.array(() => decodePool(reader)));
    return true;
  });
  return pools;
}

/**
 * Encodes as RELEASE.2025-10-15 does, and adds `mtsId`.
 * @param locksOutMinio sets `v` to a format version that MinIO does not know, so that MinIO refuses to start
 */
export function encodePoolBin(pools: readonly PoolState[], locksOutMinio = false): Uint8Array {
  const writer = new MsgpackWriter(512);
  writer.raw(HEAD);
  writer.mapLength(2);
  writer.member('v').int(locksOutMinio ? ONLY_MTS_VERSION : 1);
  writer.member('pls').arrayLength(pools.length);
  for (const pool of pools) {
    writer.mapLength(pool.id === undefined ? 4 : 5);
    if (pool.id !== undefined) writer.member('mtsId').text(pool.id);
    writer.member('id').int(pool.index);
    writer.member('cl').text(pool.commandLine);
    writer.member('lu').time(pool.lastUpdateNs);
    writer.text('dec');
    if (pool.decommission === undefined) writer.nil();
    else writer.raw(pool.decommission.encoded);
  }
  return writer.view();
}

function decodePool(reader: MsgpackReader): PoolState {
  const pool = { index: -1, commandLine: '', lastUpdateNs: ZERO_TIME_NS };
  let id: string | undefined;
  let decommission: Decommission | undefined;
  eachMember(reader, (name) => {
    if (name === 'id') pool.index = reader.int();
    else if (name === 'cl') pool.commandLine = reader.text();
    else if (name === 'mtsId') id = reader.text();
    else if (name === 'lu') pool.lastUpdateNs = reader.time();
    else if (name === 'dec') decommission = reader.takeNil() ? undefined : decodeDecommission(reader.raw());
    else return false;
    return true;
  });
  return { ...pool, ...(id !== undefined && { id }), ...(decommission && { decommission }) };
}

function decodeDecommission(encoded: Uint8Array): Decommission {
  const { startedNs, isComplete, isFailed, isCanceled } = decommissionRecord({ encoded });
  return { startedNs, isComplete, isFailed, isCanceled, encoded };
}

/** All members of a pool's `dec` map. Sizes are usable bytes, without parity. */
export interface DecommissionRecord extends Omit<Decommission, 'encoded'> {
  readonly startFreeBytes: number;
  readonly totalBytes: number;
  readonly freeBytes: number;
  /**
   * The buckets that remain to be moved; MinIO resumes only these. System prefixes such as `.minio.sys/config` are
   * listed like buckets.
   */
  readonly queuedBuckets: readonly string[];
  readonly doneBuckets: readonly string[];
  readonly bucket: string;
  readonly prefix: string;
  readonly key: string;
  readonly movedVersions: number;
  readonly failedVersions: number;
  readonly movedBytes: number;
  readonly failedBytes: number;
}

export const NO_DECOMMISSION: DecommissionRecord = {
  startedNs: ZERO_TIME_NS,
  startFreeBytes: 0,
  totalBytes: 0,
  freeBytes: 0,
  isComplete: false,
  isFailed: false,
  isCanceled: false,
  queuedBuckets: [],
  doneBuckets: [],
  bucket: '',
  prefix: '',
  key: '',
  movedVersions: 0,
  failedVersions: 0,
  movedBytes: 0,
  failedBytes: 0,
};

/** Throws metadata-corrupt. */
export function decommissionRecord({ encoded }: Pick<Decommission, 'encoded'>): DecommissionRecord {
  const reader = new MsgpackReader(encoded);
  const record = { ...NO_DECOMMISSION };
  eachMember(reader, (name) => {
    if (name === 'st') record.startedNs = reader.time();
    else if (name === 'ss') record.startFreeBytes = reader.int();
    else if (name === 'ts') record.totalBytes = reader.int();
    else if (name === 'cs') record.freeBytes = reader.int();
    else if (name === 'cmp') record.isComplete = reader.bool();
    else if (name === 'fl') record.isFailed = reader.bool();
    else if (name === 'cnl') record.isCanceled = reader.bool();
    else if (name === 'bkts') record.queuedBuckets = reader.texts();
    else if (name === 'dbkts') record.doneBuckets = reader.texts();
    else if (name === 'bkt') record.bucket = reader.text();
    else if (name === 'pfx') record.prefix = reader.text();
    else if (name === 'obj') record.key = reader.text();
    else if (name === 'id') record.movedVersions = reader.int();
    else if (name === 'idf') record.failedVersions = reader.int();
    else if (name === 'bd') record.movedBytes = reader.int();
    else if (name === 'bf') record.failedBytes = reader.int();
    else return false;
    return true;
  });
  return record;
}

export function encodeDecommission(record: DecommissionRecord): Decommission {
  const writer = new MsgpackWriter(512);
  writer.mapLength(16);
  writer.member('st').time(record.startedNs);
  writer.member('ss').int(record.startFreeBytes);
  writer.member('ts').int(record.totalBytes);
  writer.member('cs').int(record.freeBytes);
  writer.member('cmp').bool(record.isComplete);
  writer.member('fl').bool(record.isFailed);
  writer.member('cnl').bool(record.isCanceled);
  writer.member('bkts').texts(record.queuedBuckets);
  writer.member('dbkts').texts(record.doneBuckets);
  writer.member('bkt').text(record.bucket);
  writer.member('pfx').text(record.prefix);
  writer.member('obj').text(record.key);
  writer.member('id').int(record.movedVersions);
  writer.member('idf').int(record.failedVersions);
  writer.member('bd').int(record.movedBytes);
  writer.member('bf').int(record.failedBytes);
  return decodeDecommission(writer.toBytes());
}
