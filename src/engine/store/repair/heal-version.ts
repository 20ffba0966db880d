/** Writes a version that the set agrees on to the drives where it is missing, outdated or corrupted. */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import type { Held } from '../../cluster/index.js';
import type { Drive, StageResult, VersionChange } from '../../drive/index.js';
import { SYSTEM_VOLUME, withShardIndex } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import { Latency } from '../read/latency.js';
import { stageOver } from '../commit/stage-over.js';
import { failureReason, type VersionResult } from './heal-items.js';
import type { LockedHealOptions } from './heal-options.js';
import { createMissingDirectory } from './lost-buckets.js';
import { driveState } from './object-state.js';
import { rebuildInline } from './rebuild-inline.js';
import { rebuildParts } from './rebuild.js';
import type { AgreedState, HealSubject, SurveyedVersion } from './survey.js';
import { needsNoAction } from './classify.js';

export async function healVersionOnDrives(
  subject: HealSubject,
  options: LockedHealOptions,
  version: SurveyedVersion,
  state: AgreedState,
): Promise<VersionResult> {
  const { context, set, volume, path } = subject;
  const wanting = new Map<number, Drive>();
  set.drives.forEach((drive, slot) => {
    if (drive !== undefined && !needsNoAction(driveState(state.metas[slot] ?? 'unknown', version.data[slot])))
      wanting.set(slot, drive);
  });
  const transaction = context.random.uuid();
  const failures = new Map<number, unknown>();
  let isDamaged = false;
  const settle = (): Promise<unknown> =>
    Promise.all([...wanting.values()].map((drive) => outcomeOf(drive.settle(transaction))));
  try {
    const { agreed } = state;
    const streams = inlineStreams(version, state, [...wanting.keys()]);
    if (streams === undefined) return { outcome: 'failed', reason: 'its data cannot be rebuilt', isDamaged: true };
    if (agreed.version.kind === 'object' && version.storage === 'parts') {
      const targets = new Map([...wanting].filter(([slot]) => version.data[slot] !== 'ok'));
      if (targets.size > 0) {
        const rebuilt = await rebuildParts({
          volume,
          path,
          version: agreed.version,
          sources: version.shards,
          targets,
          transaction,
          latency: new Latency(),
          signal: options.signal,
        });
        for (const [slot, error] of rebuilt.failures) failures.set(slot, error);
        isDamaged = rebuilt.damaged.size > 0;
      }
    }
    await Promise.all(
      [...wanting].map(async ([slot, drive]) => {
        if (failures.has(slot)) return;
        const outcome = await outcomeOf(
          replace(subject, drive, transaction, changeFor(version, state, slot, streams), options.lock),
        );
        if (!outcome.ok) failures.set(slot, outcome.error);
      }),
    );
  } catch (error) {
    if (!(error instanceof StorageError) || error.code === 'aborted') throw error;
    return { outcome: 'failed', reason: error.message, isDamaged: error.code === 'read-quorum' };
  } finally {
    await settle();
  }
  return { ...resultOf(failures, wanting), isDamaged };
}

function resultOf(failures: ReadonlyMap<number, unknown>, wanting: ReadonlyMap<number, Drive>): VersionResult {
  const healed = new Set([...wanting.keys()].filter((slot) => !failures.has(slot)));
  const [first] = failures.values();
  if (first === undefined) return { outcome: 'healed', reason: '', healed };
  return { outcome: 'failed', reason: failureReason(first).reason, healed, failures };
}

/** The record for one drive, with the shard if it is to be inline. An intact shard keeps its form. */
export function changeFor(
  { data, shards, isNumberedBySlot }: SurveyedVersion,
  { agreed: { entry, version } }: AgreedState,
  slot: number,
  streams: ReadonlyMap<number, Uint8Array>,
): Extract<VersionChange, { kind: 'put' }> {
  if (version.kind !== 'object') return { kind: 'put', entry };
  const shardIndex = version.erasure.distribution[slot] ?? 1;
  const kept = data[slot] === 'ok' ? shards.find(({ source }) => source === slot)?.inline : undefined;
  const inline = kept ?? streams.get(shardIndex - 1);
  // Uniform numbering by slot is kept: mixed records would have to be resolved by decoding.
  const recorded = isNumberedBySlot === true ? slot + 1 : shardIndex;
  return { kind: 'put', entry: withShardIndex(entry, recorded), ...(inline && { inline }) };
}

async function replace(
  { set, volume, path, onLostBucket }: HealSubject,
  drive: Drive,
  transaction: string,
  change: VersionChange,
  lock: Held,
): Promise<void> {
  const stage = (): Promise<Outcome<StageResult>> =>
    outcomeOf(stageOver(drive, transaction, volume, path, change, () => lock.signal.aborted));
  let staged = await stage();
  if (!staged.ok && isStorageError(staged.error, 'volume-not-found') && volume !== SYSTEM_VOLUME) {
    // The object has a quorum, so its bucket exists.
    await outcomeOf(createMissingDirectory(set, set.drives.indexOf(drive), volume, onLostBucket, lock));
    staged = await stage();
  }
  if (!staged.ok) throw staged.error;
  await lock.on(drive).commit(transaction);
}

/**
 * The rebuilt inline shards of `slots`, by index: none where shards are not to be inline, undefined where too few are
 * intact.
 */
export function inlineStreams(
  { storage, shards }: SurveyedVersion,
  { agreed: { version } }: AgreedState,
  slots: readonly number[],
): Map<number, Uint8Array> | undefined {
  if (storage !== 'inline' || version.kind !== 'object' || shards.length === 0) return new Map();
  if (version.size === 0 && shards.every(({ inline }) => inline === undefined)) return new Map();
  const wanted = slots.map((slot) => (version.erasure.distribution[slot] ?? 1) - 1);
  return rebuildInline(version, shards, wanted);
}
