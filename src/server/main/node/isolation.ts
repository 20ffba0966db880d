/**
 * `--isolated` is for a server that runs on a test copy of production's drives: it changes nothing outside those
 * drives. This file records the flag on the drives, where it stays in force until a start with `--end-isolation`.
 * Otherwise a test copy that was restarted without the flag would replicate its changes to production, and delete
 * production's data from the remote tiers.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { OpenedDeployment } from '../../../engine/cluster/index.js';
import type { Drive } from '../../../engine/drive/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import {
  errorMessage,
  isRecord,
  orUndefined,
  scheduleByTimers,
  UsageError,
  withLimit,
  type Log,
} from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { Closing } from '../closing.js';

/**
 * The isolation record. It is a plain file on each drive, not an erasure-coded object, because a node must know whether
 * it is isolated before it contacts other nodes or the KMS.
 */
const RECORD_PATH = 'mts/isolation.json';
/** A hung drive must not hold up the start. */
const DRIVE_WAIT_MS = 5000;
/** How often an isolated node writes the record to drives that lack it, such as a replaced drive. */
const SPREAD_EVERY_MS = 2000;

export interface IsolationFlags {
  /** `--isolated`: the server changes nothing outside its drives, and applies no lifecycle rules. */
  readonly isIsolated?: boolean | undefined;
  /** `--end-isolation`. */
  readonly endsIsolation?: boolean | undefined;
  readonly isReadOnly?: boolean | undefined;
}

interface IsolationRecord {
  /**
   * Increases with each change, and the highest generation wins. So a drive that was offline when the isolation ended
   * does not make the server isolated again.
   */
  readonly generation: number;
  readonly isIsolated: boolean;
}

/** Stands for a drive without the file. */
const NEVER_ISOLATED: IsolationRecord = { generation: 0, isIsolated: false };
/** Stands for a damaged file, which counts as isolated to be safe. Any intact file overrides it. */
const DAMAGED: IsolationRecord = { generation: 0, isIsolated: true };

/** Whether the server is isolated, by its flags and its own drives, which are not open yet. Throws a UsageError. */
export async function decideIsolation(flags: IsolationFlags, folders: readonly string[]): Promise<boolean> {
  if (flags.endsIsolation === true && (flags.isIsolated === true || flags.isReadOnly === true))
    throw new UsageError(
      `--end-isolation cannot be combined with ${flags.isIsolated === true ? '--isolated' : '--read-only'}`,
      'remove one of them; check MINIO_OPTS too',
    );
  if (flags.isIsolated === true || flags.endsIsolation === true) return flags.isIsolated === true;
  const reads = folders.map((folder) => readFile(join(folder, SYSTEM_VOLUME, RECORD_PATH)).then(decode));
  return latestOf((await outcomesOf(reads)).values).isIsolated;
}

interface Options {
  /** The result of `decideIsolation`. */
  readonly isIsolated: boolean;
  readonly opened: OpenedDeployment;
  readonly services: Closing;
  readonly log: Log;
}

/**
 * Checks the result of `decideIsolation` against the open drives of all nodes, and records it on this node's drives.
 * Call it before anything is served. Throws a UsageError.
 */
export async function recordIsolation(
  flags: IsolationFlags,
  { isIsolated, opened, services, log }: Options,
): Promise<void> {
  const online = (): Drive[] => opened.statuses().flatMap(({ isOnline, drive }) => (isOnline && drive) || []);
  const latest = latestOf(await onAnyDrive('read from', online().map(readRecord)));
  const isChanged = latest.isIsolated !== isIsolated;
  // Refuse to start if the drives of all nodes contradict this node's earlier decision. That happens, for example, if
  // the drives with the record were mounted only while this node waited for the other nodes.
  if (isChanged && flags.isIsolated !== true && flags.endsIsolation !== true)
    throw new UsageError(
      "the isolation that the drives record differs from what this node's drives showed when it started",
      'start it again with --isolated for a test copy, or with --end-isolation for production',
    );
  if (flags.endsIsolation === true)
    log.warn('the server is not isolated; remove --end-isolation before the next start');
  else if (isIsolated && flags.isIsolated !== true)
    log.warn('the drives were used with --isolated, so the server stays isolated until a start with --end-isolation');

  const record = isChanged ? { generation: latest.generation + 1, isIsolated } : latest;
  if (flags.isReadOnly === true || record === NEVER_ISOLATED) return;
  const spread = (): Promise<void>[] => online().flatMap((drive) => (drive.isLocal ? writeRecord(drive, record) : []));
  await onAnyDrive('written to', spread());
  if (!isIsolated) return;
  const task = new PeriodicTask(
    scheduleByTimers,
    SPREAD_EVERY_MS,
    async () => void (await outcomesOf(spread())),
    (error) => log.error('recording the isolation failed', { reason: errorMessage(error) }),
  );
  task.start({ isDelayed: true });
  services.defer(() => task.close());
}

async function readRecord(drive: Drive): Promise<IsolationRecord> {
  const bytes = await orUndefined(drive.readFile(SYSTEM_VOLUME, RECORD_PATH), 'file-not-found');
  return bytes === undefined ? NEVER_ISOLATED : decode(bytes);
}

async function writeRecord(drive: Drive, record: IsolationRecord): Promise<void> {
  const { generation, isIsolated } = await readRecord(drive);
  if (generation !== record.generation || isIsolated !== record.isIsolated)
    await drive.writeFile(SYSTEM_VOLUME, RECORD_PATH, Buffer.from(JSON.stringify(record)));
}

function decode(bytes: Uint8Array): IsolationRecord {
  try {
    const stored: unknown = JSON.parse(Buffer.from(bytes).toString('utf8'));
    const { generation, isIsolated } = isRecord(stored) ? stored : {};
    const isValid = typeof generation === 'number' && Number.isSafeInteger(generation) && generation >= 0;
    return isValid && typeof isIsolated === 'boolean' ? { generation, isIsolated } : DAMAGED;
  } catch {
    return DAMAGED;
  }
}

/** The record with the highest generation. If records of that generation disagree, the isolated one wins. */
const latestOf = (records: readonly IsolationRecord[]): IsolationRecord =>
  records.reduce(
    (latest, record) =>
      record.generation > latest.generation || (record.generation === latest.generation && record.isIsolated)
        ? record
        : latest,
    NEVER_ISOLATED,
  );

/** The results of the drives that responded. Throws a UsageError if the call succeeded on none of them. */
async function onAnyDrive<T>(action: string, calls: readonly Promise<T>[]): Promise<readonly T[]> {
  const { values, errors } = await outcomesOf(calls);
  if (values.length > 0 || calls.length === 0) return values;
  const reason = errors.length > 0 ? errorMessage(errors[0]) : `no response within ${DRIVE_WAIT_MS / 1000} s`;
  throw new UsageError(
    `the isolation state (${SYSTEM_VOLUME}/${RECORD_PATH}) cannot be ${action} any drive: ${reason}`,
    'correct that, and start the server again',
  );
}

/** Waits up to `DRIVE_WAIT_MS`. A call that has not ended by then is in neither list. */
async function outcomesOf<T>(calls: readonly Promise<T>[]): Promise<{ values: T[]; errors: unknown[] }> {
  const [values, errors]: [T[], unknown[]] = [[], []];
  const settled = calls.map((call) =>
    call.then(
      (value) => values.push(value),
      (error: unknown) => errors.push(error),
    ),
  );
  await withLimit(Promise.all(settled), DRIVE_WAIT_MS);
  return { values, errors };
}
