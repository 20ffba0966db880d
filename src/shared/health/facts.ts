/** The input of the health model: what the nodes report about their drives and about each other. */
import type { StoredParity } from '../client/admin/data-types.js';

/** Why an online drive takes no writes. */
export type WriteRefusal = 'read-only' | 'denied' | 'full';

export interface DriveFacts {
  readonly endpoint: string;
  /** `host:port` of its node; empty if unknown. */
  readonly node: string;
  readonly isOnline: boolean;
  /** An operator took it offline, so `isOnline` is false. */
  readonly isTakenOffline?: boolean | undefined;
  readonly isRebuilding?: boolean | undefined;
  readonly refusesWrites?: WriteRefusal | undefined;
  /** The number of writes that this drive has missed and that are not healed yet. */
  readonly missedWrites?: number | undefined;
  /** True if healing the drive fails until an operator intervenes. */
  readonly isHindered?: boolean | undefined;
  /** The estimated time until it is rebuilt or has caught up. */
  readonly remainingMs?: number | undefined;
}

export interface SetFacts {
  /** Zero-based. */
  readonly pool: number;
  readonly set: number;
  /** The parity of the STANDARD storage class. */
  readonly parity: number;
  /** The parity that the set's existing versions were written with. Absent if the server does not report it. */
  readonly stored?: StoredParity | undefined;
  /** One entry for each position in the erasure set. */
  readonly drives: readonly DriveFacts[];
  /** Its pool is decommissioned, so no request needs its drives. */
  readonly isRetired?: boolean | undefined;
}

export interface NodeFacts {
  /** `host:port`. */
  readonly name: string;
  /** It serves requests: it has started and is not stopping. */
  readonly isOnline: boolean;
  /** An operator has announced that it may stop at any time. */
  readonly isCordoned?: boolean | undefined;
  /** The nodes that it has no connection to. */
  readonly unreachableNodes?: readonly string[] | undefined;
  /** Endpoints of other nodes' drives that this node considers offline or rebuilding. */
  readonly unusedDrives?: readonly string[] | undefined;
  /** Endpoints of the drives that this node's running uploads are not writing to. */
  readonly skippedDrives?: readonly string[] | undefined;
  /** True if the node did not report all its running uploads, so `skippedDrives` may be incomplete. */
  readonly hasUnknownUploads?: boolean | undefined;
  /** The information that the node failed to report, such as `missed writes`. */
  readonly unreported?: string | undefined;
}

export interface ClusterFacts {
  /** Empty if the drives were inspected without a server. */
  readonly nodes: readonly NodeFacts[];
  readonly sets: readonly SetFacts[];
}

export interface SpaceFacts {
  readonly usedBytes: number;
  readonly freeBytes: number;
  /** Both 0 on a file system without a fixed inode count. */
  readonly usedInodes: number;
  readonly freeInodes: number;
}

const FULL_FRACTION = 0.99;
const LAST_BYTES = 64 * 1024 ** 2;
const LAST_INODES = 1000;

/**
 * The resource that a drive has run out of, if any.
 * @param keepsReserve true if the server leaves the last 1% of a drive free, as MinIO does, and as mts does when it has
 * several pools to choose from. If false, the free rest must also be below `LAST_BYTES` or `LAST_INODES`.
 */
export function exhausted(space: SpaceFacts, keepsReserve: boolean): 'space' | 'inodes' | undefined {
  const isUsedUp = (used: number, free: number, last: number): boolean =>
    used > 0 && used / (used + free) >= FULL_FRACTION && (keepsReserve || free < last);
  if (isUsedUp(space.usedInodes, space.freeInodes, LAST_INODES)) return 'inodes';
  return isUsedUp(space.usedBytes, space.freeBytes, LAST_BYTES) ? 'space' : undefined;
}

/** The drive is online and is not known to lack a large part of its data. */
export const isReadable = (drive: DriveFacts): boolean => drive.isOnline && drive.isRebuilding !== true;

/** The drive has every acknowledged write. */
export const isCurrent = (drive: DriveFacts): boolean =>
  isReadable(drive) && (drive.missedWrites ?? 0) === 0 && drive.isHindered !== true;

export const isWritable = (drive: DriveFacts): boolean => drive.isOnline && drive.refusesWrites === undefined;

/** A full drive still accepts deletions, and writes of the server's own state. */
export const isWritableOrFull = (drive: DriveFacts): boolean =>
  isWritable(drive) || (drive.isOnline && drive.refusesWrites === 'full');

/** False if the node cannot reach the drive, or has not yet learned that the drive is back online or rebuilt. */
export function isUsedBy(node: NodeFacts, drive: DriveFacts): boolean {
  if (node.unreachableNodes?.includes(drive.node) === true) return false;
  return drive.isRebuilding === true || node.unusedDrives?.includes(drive.endpoint) !== true;
}
