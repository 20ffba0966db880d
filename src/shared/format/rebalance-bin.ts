/**
 * The system object `rebalance.bin`, in the first pool only: u16 LE 1, u16 LE 1, then a msgpack map. Sizes are raw
 * bytes, parity included.
 */
import { HEAD, readerAfterHead } from './msgpack/head.js';
import { eachMember, MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';
import { ZERO_TIME_NS } from './time.js';

/** The file stores a status as its index in this list. */
const STATUSES = ['None', 'Started', 'Completed', 'Stopped', 'Failed'] as const;

export interface PoolRebalance {
  readonly initialFreeBytes: number;
  readonly initialTotalBytes: number;
  readonly queuedBuckets: readonly string[];
  readonly doneBuckets: readonly string[];
  readonly bucket: string;
  readonly key: string;
  readonly objects: number;
  readonly versions: number;
  readonly bytes: number;
  /** True for a pool that objects are moved out of. */
  readonly isParticipating: boolean;
  readonly startedNs: bigint;
  readonly endedNs: bigint;
  readonly status: (typeof STATUSES)[number];
}

export interface Rebalance {
  readonly id: string;
  /** When the rebalance was stopped; ZERO_TIME_NS if it was not. */
  readonly stoppedNs: bigint;
  /** The share of free space that every pool should reach, from 0 to 1. */
  readonly freeGoal: number;
  /** By pool index. */
  readonly pools: readonly PoolRebalance[];
}

export const IDLE_POOL: PoolRebalance = {
  initialFreeBytes: 0,
  initialTotalBytes: 0,
  queuedBuckets: [],
  doneBuckets: [],
  bucket: '',
  key: '',
  objects: 0,
  versions: 0,
  bytes: 0,
  isParticipating: false,
  startedNs: ZERO_TIME_NS,
  endedNs: ZERO_TIME_NS,
  status: 'None',
};

/** Indexes of the pools that objects are being moved out of. */
export function rebalancingPools(rebalance: Rebalance | undefined): number[] {
  if (rebalance?.stoppedNs !== ZERO_TIME_NS) return [];
  return rebalance.pools.flatMap((pool, index) => (pool.isParticipating && pool.status === 'Started' ? [index] : []));
}

/** Throws metadata-corrupt. */
export function decodeRebalanceBin(bytes: Uint8Array): Rebalance {
  const reader = readerAfterHead(bytes, 'rebalance.bin');
  const rebalance = { id: '', stoppedNs: ZERO_TIME_NS, freeGoal: 0, pools: [] as PoolRebalance[] };
  eachMember(reader, (name) => {
    if (name === 'id') rebalance.id = reader.text();
    else if (name === 'stopTs') rebalance.stoppedNs = reader.time();
    else if (name === 'pf') rebalance.freeGoal = decodeFloat(reader.raw());
    else if (name === 'rss')
      rebalance.pools = rebalance.pools.concat(reader.array(() => (reader.takeNil() ? IDLE_POOL : decodePool(reader))));
    else return false;
    return true;
  });
  return rebalance;
}

export function encodeRebalanceBin({ id, stoppedNs, freeGoal, pools }: Rebalance): Uint8Array {
  const writer = new MsgpackWriter(1024);
  const goal = Buffer.alloc(9, 0xcb);
  goal.writeDoubleBE(freeGoal, 1);
  writer.raw(HEAD);
  writer.mapLength(4);
  writer.member('stopTs').time(stoppedNs);
  writer.member('id').text(id);
  writer.member('pf').raw(goal);
  writer.member('rss').arrayLength(pools.length);
  for (const pool of pools) {
    writer.mapLength(11);
    writer.member('ifs').uint(pool.initialFreeBytes);
    writer.member('ic').uint(pool.initialTotalBytes);
    writer.member('bus').texts(pool.queuedBuckets);
    writer.member('rbs').texts(pool.doneBuckets);
    writer.member('bu').text(pool.bucket);
    writer.member('ob').text(pool.key);
    writer.member('no').uint(pool.objects);
    writer.member('nv').uint(pool.versions);
    writer.member('bs').uint(pool.bytes);
    writer.member('par').bool(pool.isParticipating);
    writer.member('inf').mapLength(3);
    writer.member('startTs').time(pool.startedNs);
    writer.member('stopTs').time(pool.endedNs);
    writer.member('status').uint(STATUSES.indexOf(pool.status));
  }
  return writer.view();
}

function decodeFloat(encoded: Uint8Array): number {
  if (encoded[0] === 0xcb) return Buffer.from(encoded).readDoubleBE(1);
  if (encoded[0] === 0xca) return Buffer.from(encoded).readFloatBE(1);
  return new MsgpackReader(encoded).int();
}

function decodePool(reader: MsgpackReader): PoolRebalance {
  const pool = { ...IDLE_POOL };
  const readInfo = (name: string): boolean => {
    if (name === 'startTs') pool.startedNs = reader.time();
    else if (name === 'stopTs') pool.endedNs = reader.time();
    else if (name === 'status') pool.status = STATUSES[reader.size()] ?? 'None';
    else return false;
    return true;
  };
  eachMember(reader, (name) => {
    if (name === 'ifs') pool.initialFreeBytes = reader.size();
    else if (name === 'ic') pool.initialTotalBytes = reader.size();
    else if (name === 'bus') pool.queuedBuckets = reader.texts();
    else if (name === 'rbs') pool.doneBuckets = reader.texts();
    else if (name === 'bu') pool.bucket = reader.text();
    else if (name === 'ob') pool.key = reader.text();
    else if (name === 'no') pool.objects = reader.size();
    else if (name === 'nv') pool.versions = reader.size();
    else if (name === 'bs') pool.bytes = reader.size();
    else if (name === 'par') pool.isParticipating = reader.bool();
    else if (name === 'inf') eachMember(reader, readInfo);
    else return false;
    return true;
  });
  return pool;
}
