/**
 * Requests and plans for rebuilding the identity (the format.json) of drives that have lost it. Peers are the other
 * drives of the deployment, a slot is a position in an erasure set, and the layout is the server's drive arguments.
 */
import type { SlotEvidence } from '../../../engine/cluster/index.js';
import type { FormatObservation } from '../format/observation.js';

/** A slot in a deployment. All three numbers count from 0. */
export interface DriveSlot {
  readonly pool: number;
  readonly set: number;
  readonly slot: number;
}

export interface LostDrive {
  readonly observation: FormatObservation;
  /** The slot that the operator specified. */
  readonly wanted?: DriveSlot | undefined;
  /**
   * One entry per pool, in the order in which `peerTables` (peers.ts) returns the pools: the slot in that pool that the
   * objects on the drive indicate, if any.
   */
  readonly evidence?: readonly (SlotEvidence | undefined)[];
  /** True if the drive has lost only its format.json, not its objects. */
  readonly hasData?: boolean;
  /** The drive's URL or path in the layout. */
  readonly layoutName?: string | undefined;
}

export interface RebuildRequest {
  readonly lost: readonly LostDrive[];
  readonly peers: readonly FormatObservation[];
  /** For peers whose format.json has an empty drive ID: the slots that their objects indicate. */
  readonly peerEvidence?: ReadonlyMap<FormatObservation, SlotEvidence>;
  /** Drives of each pool in the order of the layout; empty where it is not known. */
  readonly layout: readonly (readonly string[])[];
}

export interface RebuiltDrive extends DriveSlot {
  readonly path: string;
  readonly driveId: string;
  /** The new format.json. */
  readonly bytes: Uint8Array;
  /** The previous content of format.json; undefined if there was no such file. */
  readonly replaces: Uint8Array | undefined;
  /** How the slot was determined, for messages, such as "derived from the layout". */
  readonly because: string;
  /** True if the drive gets a healing tracker, which makes MinIO and mts rebuild its contents. */
  readonly hasTracker: boolean;
  /** True if the drive has this identity already, so there is nothing to do. */
  readonly isDone: boolean;
}

export interface RebuildPlan {
  readonly deploymentId: string;
  readonly generation: string;
  readonly drives: readonly RebuiltDrive[];
  /** Risks that the operator should check before the plan is applied. */
  readonly warnings: readonly string[];
  /** Peers that could not be read, with the reason. */
  readonly silent: readonly { readonly path: string; readonly remark: string }[];
}

export interface FreeSlot extends DriveSlot {
  readonly driveId: string;
}

/** A slot that a lost drive may have had. */
export interface SlotCandidate extends FreeSlot {
  /** Host and directory in the layout, if known. */
  readonly location: string | undefined;
}

/** A lost drive with several candidate slots, among which the operator must choose. */
export interface OpenSlot {
  /** The drive's index in `RebuildRequest.lost`. */
  readonly index: number;
  readonly path: string;
  readonly candidates: readonly SlotCandidate[];
  readonly silent: RebuildPlan['silent'];
}
