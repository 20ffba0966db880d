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
    // A rebuilt drive normally gets a healing tracker (.healing.bin), which marks it as incomplete so that the server
    // heals it. But MinIO heals a drive only while at least half of the drives in its set have no tracker. So if too
    // few peers are without a tracker, a drive that still has its data gets none, and counts toward that half.
    const mates = table.sets[slot.set] ?? [];
    const sources = peers.filter(({ format, isHealing }) => !isHealing && mates.includes(format?.driveId ?? ''));
    const isSource = hasData === true && sources.length < halfOf(mates.length);
    const hasTracker = table.generation === 'xl 3' && table.deploymentId !== '' && !isSource;
    return { path: observation.path, ...slot, bytes, replaces: observation.bytes, because, hasTracker, isDone };
  });
  // A slot is unverified if only the operator's choice indicates it. Warn that it may belong to a healthy drive that
  // was not among the peers. That cannot happen if there are no more free slots than lost drives.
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
  // A MinIO of 2025 rewrites a format.json of 2017 with an empty drive ID, and no release can use the result. So write
  // the original format of 2017 instead of copying the file of such a peer.
  if (hasErasedIds(table)) return encodeXl1(driveId, table.sets.flat());
  const witness = peers.find(({ format }) => format !== undefined && tableKey(format) === tableKey(table));
  return withDriveId(witness?.bytes ?? fail(), driveId);
}
