/**
 * `.minio.sys/buckets/.healing.bin`: the progress of the rebuild of a replaced drive, kept on that drive during and
 * after the rebuild. It is one msgpack map with these members, in this order:
 * - `ID` str; `PoolIndex`, `SetIndex`, `DiskIndex` int; `Path`, `Endpoint` str; `Started`, `LastUpdate` time
 * - the counters in TOTALS, uint; `Bucket`, `Object` str
 * - the counters in RESUMES, uint; `QueuedBuckets`, `HealedBuckets` arrays of str; `HealID` str
 * - the counters in SKIPS, uint; `Finished` bool
 */
import { corrupt } from './corrupt.js';
import { eachMember, MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';
import { ZERO_TIME_NS } from './time.js';

const TOTALS = [
  'ObjectsTotalCount',
  'ObjectsTotalSize',
  'ItemsHealed',
  'ItemsFailed',
  'BytesDone',
  'BytesFailed',
] as const;
const RESUMES = [
  'ResumeItemsHealed',
  'ResumeItemsFailed',
  'ResumeItemsSkipped',
  'ResumeBytesDone',
  'ResumeBytesFailed',
  'ResumeBytesSkipped',
] as const;
const SKIPS = ['ItemsSkipped', 'BytesSkipped', 'RetryAttempts'] as const;
const COUNTERS: ReadonlySet<string> = new Set([...TOTALS, ...RESUMES, ...SKIPS]);

export type HealingCounter = (typeof TOTALS)[number] | (typeof RESUMES)[number] | (typeof SKIPS)[number];

export interface HealingTracker {
  /** The drive's UUID. A tracker with another drive's ID does not apply to the drive that it is found on. */
  readonly driveId: string;
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly slot: number;
  readonly path: string;
  readonly endpoint: string;
  readonly startedNs: bigint;
  readonly lastUpdateNs: bigint;
  /** By MinIO's names; a missing counter is 0. */
  readonly counters: ReadonlyMap<HealingCounter, number>;
  /** The last object healed. */
  readonly bucket: string;
  readonly object: string;
  readonly queuedBuckets: readonly string[];
  readonly healedBuckets: readonly string[];
  readonly healId: string;
  readonly isFinished: boolean;
}

/** A tracker that makes mts or MinIO heal the whole drive. */
export function newHealingTracker(
  position: Pick<HealingTracker, 'driveId' | 'poolIndex' | 'setIndex' | 'slot' | 'path' | 'endpoint' | 'startedNs'>,
): HealingTracker {
  const nothing = {
    counters: new Map(),
    bucket: '',
    object: '',
    queuedBuckets: [],
    healedBuckets: [],
    healId: '',
    isFinished: false,
  };
  return { ...position, lastUpdateNs: position.startedNs, ...nothing };
}

/** Throws metadata-corrupt. */
export function decodeHealingTracker(bytes: Uint8Array): HealingTracker {
  const reader = new MsgpackReader(bytes);
  const counters = new Map<HealingCounter, number>();
  const position = {
    driveId: '',
    poolIndex: -1,
    setIndex: -1,
    slot: -1,
    path: '',
    endpoint: '',
    startedNs: ZERO_TIME_NS,
    lastUpdateNs: ZERO_TIME_NS,
  };
  const progress = {
    bucket: '',
    object: '',
    queuedBuckets: [] as string[],
    healedBuckets: [] as string[],
    healId: '',
    isFinished: false,
  };
  eachMember(reader, (name) => {
    if (isCounter(name)) counters.set(name, reader.size());
    else if (name === 'ID') position.driveId = reader.text();
    else if (name === 'PoolIndex') position.poolIndex = reader.int();
    else if (name === 'SetIndex') position.setIndex = reader.int();
    else if (name === 'DiskIndex') position.slot = reader.int();
    else if (name === 'Path') position.path = reader.text();
    else if (name === 'Endpoint') position.endpoint = reader.text();
    else if (name === 'Started') position.startedNs = reader.time();
    else if (name === 'LastUpdate') position.lastUpdateNs = reader.time();
    else if (name === 'Bucket') progress.bucket = reader.text();
    else if (name === 'Object') progress.object = reader.text();
    else if (name === 'QueuedBuckets') progress.queuedBuckets = reader.texts();
    else if (name === 'HealedBuckets') progress.healedBuckets = reader.texts();
    else if (name === 'HealID') progress.healId = reader.text();
    else if (name === 'Finished') progress.isFinished = reader.bool();
    else return false;
    return true;
  });
  if (!reader.isAtEnd) throw corrupt('.healing.bin has trailing data');
  return { ...position, counters, ...progress };
}

/** As RELEASE.2025-10-15 writes it. */
export function encodeHealingTracker(tracker: HealingTracker): Uint8Array {
  const writer = new MsgpackWriter(1024);
  const counters = (names: readonly HealingCounter[]): void => {
    for (const name of names) writer.member(name).uint(tracker.counters.get(name) ?? 0);
  };
  writer.mapLength(14 + COUNTERS.size);
  writer.member('ID').text(tracker.driveId);
  writer.member('PoolIndex').int(tracker.poolIndex);
  writer.member('SetIndex').int(tracker.setIndex);
  writer.member('DiskIndex').int(tracker.slot);
  writer.member('Path').text(tracker.path);
  writer.member('Endpoint').text(tracker.endpoint);
  writer.member('Started').time(tracker.startedNs);
  writer.member('LastUpdate').time(tracker.lastUpdateNs);
  counters(TOTALS);
  writer.member('Bucket').text(tracker.bucket);
  writer.member('Object').text(tracker.object);
  counters(RESUMES);
  writer.member('QueuedBuckets').texts(tracker.queuedBuckets);
  writer.member('HealedBuckets').texts(tracker.healedBuckets);
  writer.member('HealID').text(tracker.healId);
  counters(SKIPS);
  writer.member('Finished').bool(tracker.isFinished);
  return writer.view();
}

function isCounter(name: string): name is HealingCounter {
  return COUNTERS.has(name);
}
