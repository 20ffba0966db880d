/** Reads the free space of the erasure set to which a key hashes in one pool. Writes use it to choose a pool. */
import { dependsOnLateDrives, halfOf, setFor, type Pool, type PoolSpace } from '../cluster/index.js';
import type { Drive, DriveInfo } from '../drive/index.js';
import { SHORT_GRACE, gather, offlineError, outcomeOf } from './outcomes.js';
import type { DriveQueues } from './encode/drive-queues.js';

interface SpaceQuery extends Pick<PoolSpace, 'needsEveryDrive'> {
  readonly path: string;
  readonly size: number | undefined;
  readonly infoOf?: ((drive: Drive) => Promise<DriveInfo>) | undefined;
}

export async function poolSpace(
  queues: DriveQueues,
  pool: Pool,
  { path, size, infoOf, needsEveryDrive = false }: SpaceQuery,
): Promise<PoolSpace> {
  const set = setFor(pool, path);
  const infos = set.drives.map((drive) =>
    outcomeOf(drive === undefined ? Promise.reject(offlineError(drive)) : (infoOf?.(drive) ?? drive.info())),
  );
  const isWaitedFor = (slot: number): boolean => set.drives[slot] !== undefined && !queues.isOverdue(set.drives[slot]);
  const common = { index: pool.index, setCount: pool.sets.length, parity: set.defaultParity };
  for (let quorum = halfOf(set.size); ; quorum++) {
    const outcomes = await gather(infos, quorum, { ...SHORT_GRACE, isWaitedFor });
    const drives = outcomes.map((outcome) => (outcome?.ok === true ? outcome.value : undefined));
    const space = { ...common, drives, needsEveryDrive };
    // Wait for more drives if those that responded are full and the slow ones could still make up a write quorum.
    if (!outcomes.includes(undefined) || quorum >= set.size || !dependsOnLateDrives(space, size)) return space;
  }
}
