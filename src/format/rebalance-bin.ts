/**
 * The system object `rebalance.bin`, in the first pool only: u16 LE 1, u16 LE 1, then a msgpack map. Sizes are raw
 * bytes, parity included.
 */
import { corrupt } from './corrupt.js';
import { eachMember, MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';
import { readTexts, writeTexts } from './pool-bin.js';
import { ZERO_TIME_NS } from './time.js';

const HEAD = Uint8Array.of(1, 0, 1, 0);
/** By their stored numbers. */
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
  /** The zero time unless it was stopped. */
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
  if (bytes.length < 5 || HEAD.some((byte, i) => bytes[i] !== byte))
    throw corrupt('rebalance.bin does not begin with format 1, version 1');
  const reader = new MsgpackReader(bytes, HEAD.length);
  const rebalance = { id: '', stoppedNs: ZERO_TIME_NS, freeGoal: 0, pools: [] as PoolRebalance[] };
  eachMember(reader, (name) => {
    if (name === 'id') rebalance.id = reader.text();
    else if (name === 'stopTs') rebalance.stoppedNs = reader.time();
    else if (name === 'pf') rebalance.freeGoal = decodeFloat(reader.raw());
    else if (name === 'rss') {
      for (let left = reader.takeNil() ? 0 : reader.arrayLength(); left > 0; left--)
        rebalance.pools.push(reader.takeNil() ? IDLE_POOL : decodePool(reader));
    } else return false;
    return true;
  });
  return rebalance;
}

export function encodeRebalanceBin({ id, stoppedNs, freeGoal, pools }: Rebalance): Uint8Array {
  const writer = new MsgpackWriter(1024);
  const member = (name: string): MsgpackWriter => (writer.text(name), writer);
  const goal = Buffer.alloc(9, 0xcb);
  goal.writeDoubleBE(freeGoal, 1);
  writer.raw(HEAD);
  writer.mapLength(4);
  member('stopTs').time(stoppedNs);
  member('id').text(id);
  member('pf').raw(goal);
  member('rss').arrayLength(pools.length);
  for (const pool of pools) {
    writer.mapLength(11);
    member('ifs').uint(pool.initialFreeBytes);
    member('ic').uint(pool.initialTotalBytes);
    writeTexts(member('bus'), pool.queuedBuckets);
    writeTexts(member('rbs'), pool.doneBuckets);
    member('bu').text(pool.bucket);
    member('ob').text(pool.key);
    member('no').uint(pool.objects);
    member('nv').uint(pool.versions);
    member('bs').uint(pool.bytes);
    member('par').bool(pool.isParticipating);
    member('inf').mapLength(3);
    member('startTs').time(pool.startedNs);
    member('stopTs').time(pool.endedNs);
    member('status').uint(STATUSES.indexOf(pool.status));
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
    else if (name === 'bus') pool.queuedBuckets = readTexts(reader);
    else if (name === 'rbs') pool.doneBuckets = readTexts(reader);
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
