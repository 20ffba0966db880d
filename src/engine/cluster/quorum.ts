/**
 * How many drives or nodes each decision needs. Every threshold is defined here, and callers compare their counts with
 * `>=` or `<`. For a set of N drives and an object of k data and m parity shards:
 *
 * | decision                                       | drives that must succeed or agree |
 * |------------------------------------------------|-----------------------------------|
 * | write an object or its metadata                | k, or k + 1 if k = m              |
 * | write a delete marker or a bucket; delete      | a majority                        |
 * | read an object                                 | k                                 |
 * | read a delete marker or an empty object; list  | half                              |
 * | read a deleted version that awaits replication | half, at most k                   |
 * | read the metadata of a tiered object           | a majority, at most k             |
 * | conclude that an object does not exist         | half, none of them being healed   |
 */

/**
 * More than half: 3 of 4, 3 of 5. Every acknowledged change is on at least this many drives, so any two changes have a
 * drive in common.
 */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/**
 * At least half: 2 of 4, 3 of 5. Any group of this many drives overlaps every majority, so each acknowledged change is
 * on at least one drive of the group.
 */
export function halfOf(count: number): number {
  return Math.ceil(count / 2);
}

/** Drives that must have committed before a write is acknowledged. */
export function writeQuorum(dataShards: number, parityShards: number): number {
  return dataShards === parityShards ? dataShards + 1 : dataShards;
}

/** Drives that must agree before a version is trusted. */
export function readQuorum(dataShards: number): number {
  return dataShards;
}

/** Drives that must have carried out a removal or a delete marker, whatever the parity. */
export function deleteQuorum(setSize: number): number {
  return majorityOf(setSize);
}
