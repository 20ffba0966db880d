/**
 * Derives the format.json of a drive that has lost it from its peers, the other drives of the deployment. The task is
 * to find the drive's slot, its position in an erasure set. This is a pure function, and it never guesses.
 */
import { halfOf } from '../../../engine/cluster/index.js';
import { encodeXl1, OFFLINE_DRIVE_ID, withDriveId, type FormatJson } from '../../../shared/format/index.js';
import { tableKey, type FormatObservation } from '../format/observation.js';
import { assign } from './assign.js';
import { fail } from './fail.js';
import { optionsOf } from './options.js';
import { claimsOf, hasErasedIds, slotsByLocation, peerTables, poolsOf } from './peers.js';
import { slotsOf, slotText } from './slots.js';
import type { OpenSlot, RebuildPlan, RebuildRequest, RebuiltDrive } from './types.js';

/** Returns an OpenSlot if the operator must choose a drive's slot. Throws a UsageError for any other uncertainty. */
export function planRebuild(request: RebuildRequest): RebuildPlan | OpenSlot {
  const { lost, peers } = request;
  const tables = peerTables(peers);
  const pools = poolsOf(request, tables);
  const claims = claimsOf(request, tables);
  const free = tables.flatMap((table, index) =>
    slotsOf(table, pools[index] ?? fail()).filter(
      ({ driveId }) => driveId !== OFFLINE_DRIVE_ID && !claims.has(driveId),
    ),
  );
  const locations = slotsByLocation(request, tables, pools);
  const silent = peers.flatMap(({ path, failure }) =>
    failure === undefined ? [] : [{ path, remark: failure.remark }],
  );
  const options = lost.map((drive) => optionsOf(drive, { tables, pools, free, claims, locations, silent }));
  const names = new Map([...locations].map(([location, { driveId }]) => [driveId, location]));
  const chosen = assign(lost, options, names, silent);
  if ('candidates' in chosen) return chosen;
  const [reference] = tables;
  const drives = lost.map(({ observation, hasData }, index): RebuiltDrive => {
    const { slot, because } = chosen[index] ?? fail();
    const table = tables[pools.indexOf(slot.pool)] ?? fail();
    const bytes = bytesFor(table, peers, slot.driveId);
    const isDone =
      observation.format?.driveId === slot.driveId &&
      observation.bytes !== undefined &&
      Buffer.compare(observation.bytes, bytes) === 0;
    // A healing tracker (.healing.bin) marks a drive as incomplete. MinIO heals a drive only while half of its set has
    // no tracker. If too few peers are without one, a drive that still has its data gets none, so that it counts toward
    // that half.
    const mates = table.sets[slot.set] ?? [];
    const sources = peers.filter(({ format, isHealing }) => !isHealing && mates.includes(format?.driveId ?? ''));
    const isSource = hasData === true && sources.length < halfOf(mates.length);
    const hasTracker = table.generation === 'xl 3' && table.deploymentId !== '' && !isSource;
    return { path: observation.path, ...slot, bytes, replaces: observation.bytes, because, hasTracker, isDone };
  });
  // Warn that an unverified slot may belong to a healthy drive that was not seen. That cannot happen if there are no
  // more free slots than lost drives.
  const warnings = chosen.flatMap(({ slot, isUnverified }, index) => {
    if (isUnverified !== true || free.length <= lost.length) return [];
    const name = names.get(slot.driveId);
    return [
      `Slot ${slotText(slot)} for ${drives[index]?.path} is not verified: ${free.length} drives of the deployment ` +
        `were not seen, and ${name === undefined ? 'it may belong to a healthy one' : `the layout assigns it to ${name}`}. ` +
        'Two drives must not have the same identity. To verify it, add --layout, or the other nodes with --from.',
    ];
  });
  return {
    deploymentId: reference?.deploymentId ?? '',
    generation: reference === undefined ? '' : hasErasedIds(reference) ? 'xl 1' : reference.generation,
    drives,
    warnings,
    silent,
  };
}

function bytesFor(table: FormatJson, peers: readonly FormatObservation[], driveId: string): Uint8Array {
  // No release can use a 2017 format as rewritten by a 2025 release, so the original 2017 format is restored.
  if (hasErasedIds(table)) return encodeXl1(driveId, table.sets.flat());
  const witness = peers.find(({ format }) => format !== undefined && tableKey(format) === tableKey(table));
  return withDriveId(witness?.bytes ?? fail(), driveId);
}
