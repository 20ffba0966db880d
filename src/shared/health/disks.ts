/**
 * Calculations for drives that share a disk or a node. Such drives fail together, and drives on the same disk each
 * report the space of the whole disk.
 */

/**
 * How many disks or nodes can fail, whichever they are, while a quorum of drives remains.
 *
 * @param locations the disk or node of each drive of a set
 */
export function toleratedFailures(locations: readonly string[], quorum: number): number {
  const sizes = [...new Set(locations)].map((location) => locations.filter((other) => other === location).length);
  let left = locations.length;
  return sizes.sort((a, b) => b - a).filter((size) => (left -= size) >= quorum).length;
}

/**
 * Filters drives before their space is summed. If drives of several pools are on one disk, as while a cluster is being
 * resized, only those of the pool with the highest number are kept. A drive whose disk is unknown is always kept.
 */
export function withoutSharedDisks<Drive>(
  drives: readonly Drive[],
  locate: (drive: Drive) => readonly [pool: number, disk: string | undefined],
): Drive[] {
  const lastPools = new Map<string | undefined, number>();
  for (const [pool, disk] of drives.map(locate)) lastPools.set(disk, Math.max(pool, lastPools.get(disk) ?? pool));
  return drives.filter((drive) => {
    const [pool, disk] = locate(drive);
    return disk === undefined || lastPools.get(disk) === pool;
  });
}
