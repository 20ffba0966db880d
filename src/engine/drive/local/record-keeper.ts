/**
 * Keeps the record of a local drive (its counts of errors, and the time of its last deep scan) in memory, and saves it
 * shortly after a change. No caller waits for a save, and saves use a thread of their own: on a frozen file system a
 * write would block the thread that serves the drive's reads.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';

import { errorMessage, isStorageError, pause, type Clock, type Log, type Slots } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { hardwareOf, type DiskHardware } from '../../../shared/platform/index.js';
import type { Drive, DriveInfo } from '../drive.js';
import { HungCallError } from '../hung-call.js';
import {
  emptyRecord,
  RECORD_PATH,
  recordDocument,
  type DriveEvent,
  type DriveRecord,
  type StoredRecord,
} from '../record.js';

export interface RecordOptions {
  readonly clock: Clock;
  readonly log: Log;
  /**
   * Limits concurrent saves across a node's drives. Each save starts a thread, and a scan ends on all drives at once.
   */
  readonly saves: Slots;
}

const SAVE_DELAY_MS = 1000;
const RETRY_MS = 60_000;
/**
 * The record lists unrepaired corrupt shards, so that each is counted only once. Beyond this many, the oldest is
 * dropped from the list, and is counted again if it is reported again.
 */
const UNREPAIRED_MAX = 1000;
/**
 * Repeats of an event within this time count once. One hang times out every waiting call in every process, and one bad
 * sector fails every read of its file.
 */
const REPEAT_MS = { timeout: 60_000, 'io-error': 3_600_000 } as const;
const RECENT_MAX = 1000;

export class RecordKeeper {
  hardware: DiskHardware | undefined;
  #deviceId: number | undefined;
  #record: StoredRecord;
  /** `unusable`: the file is corrupt or of a newer release, and must not be overwritten. */
  #file: 'unread' | 'failed' | 'read' | 'unusable' = 'unread';
  #isReading = false;
  /** `DriveInfo.formattedMs` of the disk that the record is about. */
  #disk: number | undefined;
  /** When each fault was last counted. The key is an I/O error's message, or `timeout` for all timeouts. */
  readonly #recent = new Map<string, number>();
  #isChanged = false;
  #hasWarned = false;
  #saving: Promise<void> | undefined;
  readonly #closing = new AbortController();

  /** @param openWriter opens the drive again in a new thread; undefined if nothing may be written */
  constructor(
    private readonly drive: Drive,
    private readonly openWriter: (() => Drive) | undefined,
    private readonly options: RecordOptions,
  ) {
    this.#record = emptyRecord(options.clock.now());
  }

  /** Undefined until the first attempt to read the stored record has ended, unless an event has changed the record. */
  get record(): DriveRecord | undefined {
    if (this.#file === 'unread' && !this.#isChanged) return undefined;
    const { sinceMs, corruptShards, ioErrors, timeouts, lastErrorMs, lastDeepScanMs } = this.#record;
    return { sinceMs, corruptShards, ioErrors, timeouts, lastErrorMs, lastDeepScanMs };
  }

  /** Detects a replaced disk. The new disk gets the old one's ID, so only the time of its format.json differs. */
  observe({ formattedMs, deviceId }: DriveInfo): void {
    if (formattedMs === undefined) return;
    if (formattedMs !== this.#disk) {
      if (this.#disk !== undefined) this.#forget();
      this.#disk = formattedMs;
    }
    if (this.hardware === undefined || deviceId !== this.#deviceId) this.#identify(deviceId);
    if (!this.#isReading && (this.#file === 'unread' || this.#file === 'failed')) void this.#read();
  }

  note(event: DriveEvent): void {
    const next = this.#after(event);
    if (next === this.#record) return;
    this.#record = next;
    this.#isChanged = true;
    const { openWriter } = this;
    if (openWriter !== undefined && !this.#closing.signal.aborted) this.#saving ??= this.#saveChanges(openWriter);
  }

  /** Makes a last attempt to save. Never rejects. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#saving;
  }

  #after(event: DriveEvent): StoredRecord {
    const record = this.#record;
    const nowMs = Math.round(this.options.clock.now());
    switch (event.kind) {
      case 'corrupt':
        return this.#afterCorruption(event, nowMs);
      case 'io-error':
        return this.#isRepeat(event.message, REPEAT_MS[event.kind])
          ? record
          : { ...record, ioErrors: record.ioErrors + 1, lastErrorMs: nowMs };
      case 'timeout':
        return this.#isRepeat(event.kind, REPEAT_MS[event.kind])
          ? record
          : { ...record, timeouts: record.timeouts + 1, lastErrorMs: nowMs };
      case 'verified': {
        let steps = BigInt(`0x${record.verifiedSteps}`);
        for (let i = 0; i < event.count; i++) steps |= 1n << BigInt((event.first + i) % event.stepCount);
        return steps + 1n === 1n << BigInt(event.stepCount)
          ? { ...record, verifiedSteps: '0', lastDeepScanMs: nowMs }
          : { ...record, verifiedSteps: steps.toString(16) };
      }
      // Ignore an event of a kind that only a node of a newer release knows.
      default:
        return record;
    }
  }

  #afterCorruption(
    { object, shard, isRepaired }: Extract<DriveEvent, { kind: 'corrupt' }>,
    nowMs: number,
  ): StoredRecord {
    const record = this.#record;
    const id = createHash('sha256').update(`${object}\0${shard}`).digest('base64url').slice(0, 12);
    if (record.unrepaired.includes(id))
      return isRepaired ? { ...record, unrepaired: record.unrepaired.filter((other) => other !== id) } : record;
    const { endpoint } = this.drive;
    const corruptShards = record.corruptShards + 1;
    this.options.log.warn(`drive ${endpoint} had a corrupt shard, which was ${isRepaired ? '' : 'not '}repaired`, {
      drive: endpoint,
      object,
      corruptShards,
    });
    const unrepaired = isRepaired ? record.unrepaired : [...record.unrepaired, id].slice(-UNREPAIRED_MAX);
    return { ...record, corruptShards, unrepaired, lastErrorMs: nowMs };
  }

  #isRepeat(fault: string, withinMs: number): boolean {
    const nowMs = this.options.clock.monotonicMs();
    if (nowMs - (this.#recent.get(fault) ?? -Infinity) < withinMs) return true;
    if (this.#recent.size >= RECENT_MAX) this.#recent.clear();
    this.#recent.set(fault, nowMs);
    return false;
  }

  #forget(): void {
    this.#record = emptyRecord(this.options.clock.now());
    this.#file = 'unread';
    this.#isChanged = this.#hasWarned = false;
    this.#recent.clear();
    this.hardware = undefined;
  }

  #identify(deviceId: number): void {
    this.#deviceId = deviceId;
    const pending = (this.hardware = {});
    void hardwareOf(deviceId).then((found) => this.hardware === pending && (this.hardware = found));
  }

  /** Adds the stored record to what has been noted since the start. Never rejects. */
  async #read(): Promise<void> {
    const disk = this.#disk;
    this.#isReading = true;
    try {
      const stored = recordDocument.decode(await this.drive.readFile(SYSTEM_VOLUME, RECORD_PATH), RECORD_PATH);
      if (disk !== this.#disk) return;
      this.#record = merged(stored, this.#record);
      this.#file = 'read';
    } catch (error) {
      if (disk !== this.#disk) return;
      if (isStorageError(error, 'state-unreadable')) this.#warn(error);
      this.#file = isStorageError(error, 'file-not-found')
        ? 'read'
        : isStorageError(error, 'state-unreadable')
          ? 'unusable'
          : 'failed';
    } finally {
      this.#isReading = false;
    }
  }

  async #saveChanges(openWriter: () => Drive): Promise<void> {
    const { signal } = this.#closing;
    let delayMs = SAVE_DELAY_MS;
    while (this.#isChanged) {
      await pause(delayMs, signal);
      const isLast = signal.aborted;
      const canSave = this.#isChanged && this.#file === 'read' && this.drive.state === 'online';
      const hasFailed = canSave && !(await this.#save(openWriter));
      if (isLast || (hasFailed && signal.aborted)) break;
      delayMs = hasFailed ? RETRY_MS : SAVE_DELAY_MS;
    }
    this.#saving = undefined;
  }

  /** Returns false if it failed. */
  async #save(openWriter: () => Drive): Promise<boolean> {
    const [record, disk] = [this.#record, this.#disk];
    let writer: Drive | undefined;
    try {
      await this.options.saves.run(async () => {
        writer = openWriter();
        // Write nothing if the disk was replaced since `observe` last saw it: the record is about the old disk.
        if ((await writer.info()).formattedMs !== disk) return;
        await writer.writeFile(SYSTEM_VOLUME, RECORD_PATH, recordDocument.encode(record));
        if (this.#record === record) this.#isChanged = false;
      });
      return true;
    } catch (error) {
      this.#warn(error);
      // Wait for a hung call to end before the next attempt, because each one would leave another blocked thread.
      const { signal } = this.#closing;
      if (error instanceof HungCallError && !signal.aborted) await Promise.race([error.ended, once(signal, 'abort')]);
      return false;
    } finally {
      await writer?.close();
    }
  }

  #warn(error: unknown): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const { endpoint } = this.drive;
    this.options.log.warn(
      `the error counts of drive ${endpoint} cannot be saved, so a restart would lose the new ones`,
      {
        drive: endpoint,
        reason: errorMessage(error),
      },
    );
  }
}

function merged(stored: StoredRecord, noted: StoredRecord): StoredRecord {
  return {
    ...stored,
    corruptShards: stored.corruptShards + noted.corruptShards,
    ioErrors: stored.ioErrors + noted.ioErrors,
    timeouts: stored.timeouts + noted.timeouts,
    lastErrorMs: noted.lastErrorMs ?? stored.lastErrorMs,
    lastDeepScanMs: noted.lastDeepScanMs ?? stored.lastDeepScanMs,
    unrepaired: [...stored.unrepaired, ...noted.unrepaired].slice(-UNREPAIRED_MAX),
  };
}
