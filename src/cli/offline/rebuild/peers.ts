/**
 * Derives what a rebuild of format.json needs from the peers (the drives that still have theirs) and the layout (the
 * server's drive arguments): each pool's table of drive IDs, the slots in that table that are in use, and each slot's
 * location.
 */
import { UsageError } from '../../../shared/base/index.js';
import { generationName, type FormatJson } from '../../../shared/format/index.js';
import { sharesDrives } from '../format/report.js';
import { deploymentKey, locationKey, tableKey, type FormatObservation } from '../format/observation.js';
import { fail } from './fail.js';
import { slotsOf } from './slots.js';
import type { FreeSlot, RebuildRequest } from './types.js';

/**
 * One format.json per pool, in the order in which the peers were seen. Each is called a table here, after the drive IDs
 * that it lists. `poolsOf` finds their pool indexes. Throws if the peers disagree.
 */
export function peerTables(peers: readonly FormatObservation[]): readonly FormatJson[] {
  const readable = peers.flatMap(({ path, format }) => (format === undefined ? [] : [{ path, format }]));
  // A MinIO of 2025 erases the drive ID in a format.json of 2017. Prefer the peers that still have their ID.
  const named = readable.filter(({ format }) => format.driveId !== '');
  const formatted = named.length > 0 ? named : readable;
  const [first] = formatted;
  if (first === undefined)
    throw new UsageError(
      `cannot identify the lost drive because no peer could be read (${reasonsOf(peers)})`,
      'use --from to specify a healthy drive of the same deployment, or a host that has one; if no drive has a ' +
        'format.json, use `mts rescue format`',
    );
  const alone = formatted.find(({ format }) => format.isSingle);
  if (alone !== undefined)
    throw new UsageError(
      `${alone.path} is a standalone drive (${generationName(alone.format.generation)}) and has no peers to ` +
        'rebuild from',
      'restore its .minio.sys/format.json from a backup',
    );
  const tables: FormatJson[] = [];
  for (const { path, format } of formatted) {
    const same = tables.some(
      (table) => tableKey(table) === tableKey(format) && table.deploymentId === format.deploymentId,
    );
    if (same) continue;
    const rival = tables.find((table) => sharesDrives(table, format));
    if (rival !== undefined)
      throw new UsageError(
        `the peers disagree: the drive table, deployment or format of ${path} (${describe(format)}) differs ` +
          `from that of ${first.path} (${describe(rival)})`,
        'compare them with `mts format inspect`, and omit the incorrect ones from --from',
      );
    if (deploymentKey(format) !== deploymentKey(first.format))
      throw new UsageError(
        `the peers belong to different deployments: ${first.path} to ${describe(first.format)}, and ${path} to ` +
          `${describe(format)}`,
        'use --from only with drives of the deployment that the lost drive belonged to',
      );
    tables.push(format);
  }
  return tables;
}

/**
 * The pool index of each table, from 0, which format.json does not record. If the layout has several pools, a table
 * gets the index of the pool that contains its peers, and it is an error if no pool does, or if two tables get the same
 * pool. Otherwise the tables are numbered in the order given.
 */
export function poolsOf({ layout, peers }: RebuildRequest, tables: readonly FormatJson[]): readonly number[] {
  if (layout.length < 2) return tables.map((_, index) => index);
  const pools = tables.map((table) => {
    const locations = new Set(
      peers.flatMap(({ path, format }) =>
        format !== undefined && tableKey(format) === tableKey(table) ? [locationKey(path)] : [],
      ),
    );
    return layout.findIndex((names) => names.some((name) => locations.has(locationKey(name))));
  });
  const lostAt = pools.findIndex((pool, index) => pool < 0 || pools.indexOf(pool) < index);
  if (lostAt >= 0)
    throw new UsageError(
      `the layout has ${layout.length} pools; cannot determine which of them matches ` +
        `${describe(tables[lostAt] ?? fail())}`,
      'use --from with a drive or host exactly as it appears in the layout, and use the same layout as the server',
    );
  return pools;
}

/** Maps each drive ID to the location where it was seen. Throws if two drives have the same ID. */
export function claimsOf({ peers, peerEvidence }: RebuildRequest, tables: readonly FormatJson[]): Map<string, string> {
  const claims = new Map<string, string>();
  for (const peer of peers) {
    if (peer.format === undefined) continue;
    const seen = peerEvidence?.get(peer);
    const id =
      peer.format.driveId === ''
        ? seen &&
          tables.find((table) => peer.format !== undefined && sharesDrives(table, peer.format))?.sets[seen.setIndex]?.[
            seen.slot
          ]
        : peer.format.driveId;
    if (id === undefined) continue;
    const other = claims.get(id);
    if (other !== undefined && locationKey(other) !== locationKey(peer.path)) {
      throw new UsageError(
        `${other} and ${peer.path} have the same identity ${id}: one of them is a copy`,
        'determine which is the original, detach the copy and retry',
      );
    }
    claims.set(id, other ?? peer.path);
  }
  return claims;
}

/**
 * Maps the layout's locations to slots. The layout's order is trusted if the peers that it names are in the matching
 * slots. MinIO releases since 2018 format drives in the given order; those of 2017 sort them first.
 */
export function slotsByLocation(
  { layout, peers }: RebuildRequest,
  tables: readonly FormatJson[],
  pools: readonly number[],
): Map<string, FreeSlot> {
  const locations = new Map<string, FreeSlot>();
  const unused = new Set(layout);
  tables.forEach((table, index) => {
    const slots = slotsOf(table, pools[index] ?? fail());
    const isOld = table.generation === 'xl 1' || hasErasedIds(table);
    const seen = new Map(
      peers.flatMap(({ path, format }) =>
        format === undefined || format.driveId === '' ? [] : [[locationKey(path), format.driveId] as const],
      ),
    );
    for (const given of unused) {
      if (given.length !== slots.length || (layout.length > 1 && given !== layout[pools[index] ?? fail()])) continue;
      const orders = isOld ? [[...given].sort(), given] : [given];
      const witnesses = given.filter((name) => slots.some(({ driveId }) => driveId === seen.get(locationKey(name))));
      // With several pools, an equal number of drives does not prove that this pool of the layout belongs to this
      // table. At least one of the pool's drives must be a peer whose ID is in the table.
      if (witnesses.length === 0 && tables.length > 1) continue;
      const order = orders.find((names) =>
        witnesses.every((name) => slots[names.indexOf(name)]?.driveId === seen.get(locationKey(name))),
      );
      if (order === undefined) continue;
      unused.delete(given);
      order.forEach((name, at) => locations.set(locationKey(name), slots[at] ?? fail()));
      break;
    }
  });
  return locations;
}

/** True if a MinIO of 2025 was started on this drive of 2017. That rewrites format.json with an empty drive ID. */
export function hasErasedIds(format: FormatJson): boolean {
  return format.generation === 'xl 3' && format.deploymentId === '' && format.driveId === '';
}

export function describe(format: FormatJson): string {
  return `${format.deploymentId === '' ? 'a deployment without an ID' : `deployment ${format.deploymentId}`}, ${format.sets.flat().length} drives, ${generationName(format.generation)}`;
}

function reasonsOf(peers: readonly FormatObservation[]): string {
  return peers.map(({ path, failure }) => `${path}: ${failure?.remark ?? ''}`).join('; ') || 'none was specified';
}
