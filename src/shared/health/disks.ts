/** Drives that share a disk or a node: they fail together, and each reports all of the disk's space. */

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

/** For sums of space: a disk that serves several pools, as during a resize, counts only in the last of them. */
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
