/** `buckets/<bucket>/.replication/resync.bin`: u16 LE 1, u16 LE 1, then msgpack with the last resync of each target. */
import { HEAD, readerAfterHead } from './msgpack/head.js';
import { eachMember, type MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';

/** The file stores a state as its index in this list. */
const STATES = ['', 'Pending', 'Canceled', 'Ongoing', 'Completed', 'Failed'] as const;

export interface ResyncRecord {
  readonly id: string;
  readonly state: (typeof STATES)[number];
  readonly startedNs: bigint;
  readonly updatedNs: bigint;
  /** The resync sends only the versions from before this time. */
  readonly beforeNs: bigint;
  readonly sentCount: number;
  readonly sentBytes: number;
  readonly failedCount: number;
  readonly failedBytes: number;
  readonly bucket: string;
  /** The last key that was handled. */
  readonly key: string;
}

const TIMES = { st: 'startedNs', lst: 'updatedNs', rdt: 'beforeNs' } as const;
const NUMBERS = { fs: 'failedBytes', frc: 'failedCount', rs: 'sentBytes', rrc: 'sentCount' } as const;
const TEXTS = { id: 'id', bkt: 'bucket', obj: 'key' } as const;

export const resyncPath = (bucket: string): string => `buckets/${bucket}/.replication/resync.bin`;

/** Returns the last resync of each replication target, by the target's ARN. Throws metadata-corrupt. */
export function decodeResyncBin(bytes: Uint8Array): Map<string, ResyncRecord> {
  const reader = readerAfterHead(bytes, 'resync.bin');
  const records = new Map<string, ResyncRecord>();
  eachMember(reader, (name) => {
    if (name !== 'brs') return false;
    if (reader.takeNil()) return true;
    for (let left = reader.mapLength(); left > 0; left--) records.set(reader.text(), decodeRecord(reader));
    return true;
  });
  return records;
}

function decodeRecord(reader: MsgpackReader): ResyncRecord {
  const times = { startedNs: 0n, updatedNs: 0n, beforeNs: 0n };
  const numbers = { sentCount: 0, sentBytes: 0, failedCount: 0, failedBytes: 0 };
  const texts = { id: '', bucket: '', key: '' };
  let state = 0;
  eachMember(reader, (name) => {
    if (isIn(TIMES, name)) times[TIMES[name]] = reader.time();
    else if (isIn(NUMBERS, name)) numbers[NUMBERS[name]] = reader.int();
    else if (isIn(TEXTS, name)) texts[TEXTS[name]] = reader.text();
    else if (name === 'rst') state = reader.int();
    else return false;
    return true;
  });
  return { ...times, ...numbers, ...texts, state: STATES[state] ?? '' };
}

function isIn<T extends object>(members: T, name: string): name is keyof T & string {
  return Object.hasOwn(members, name);
}

export function encodeResyncBin(records: ReadonlyMap<string, ResyncRecord>, nowNs: bigint): Uint8Array {
  const writer = new MsgpackWriter();
  writer.raw(HEAD);
  writer.mapLength(4);
  writer.member('v').int(1);
  writer.member('brs').mapLength(records.size);
  for (const [arn, record] of records) {
    writer.member(arn).mapLength(11);
    for (const [name, field] of Object.entries(TIMES)) writer.member(name).time(record[field]);
    for (const [name, field] of Object.entries(NUMBERS)) writer.member(name).int(record[field]);
    for (const [name, field] of Object.entries(TEXTS)) writer.member(name).text(record[field]);
    writer.member('rst').int(STATES.indexOf(record.state));
  }
  writer.member('id').int(0);
  writer.member('lu').time(nowNs);
  return writer.view();
}
