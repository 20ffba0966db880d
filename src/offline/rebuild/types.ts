/** What is asked about lost drives, and what is to become of them. */
import type { SlotEvidence } from '../../cluster/index.js';
import type { FormatObservation } from '../format/sighting.js';

/** A place in a deployment; all from 0. */
export interface DriveSlot {
  readonly pool: number;
  readonly set: number;
  readonly slot: number;
}

export interface LostDrive {
  readonly sighting: FormatObservation;
  /** What the person said. */
  readonly wanted?: DriveSlot | undefined;
  /** What the objects on it say, of each pool of the peers in the order of `peerTables`. */
  readonly evidence?: readonly (SlotEvidence | undefined)[];
  /** What the layout says: the drive's place in it, as URL or path. */
  readonly layoutName?: string | undefined;
}

export interface RebuildRequest {
  readonly lost: readonly LostDrive[];
  readonly peers: readonly FormatObservation[];
  /** Slots of peers that lost their ids, from the objects on them. */
  readonly peerEvidence?: ReadonlyMap<FormatObservation, SlotEvidence>;
  /** Drives of each pool in the order of the layout; empty where it is not known. */
  readonly layout: readonly (readonly string[])[];
}

export interface RebuiltDrive extends DriveSlot {
  readonly path: string;
  readonly driveId: string;
  /** The file as it will be. */
  readonly bytes: Uint8Array;
  /** What is replaced; undefined where there was no file. */
  readonly replaces: Uint8Array | undefined;
  /** How the slot is known, as a clause. */
  readonly because: string;
  /** Real MinIO and mts look for a healing tracker on drives of this format. */
  readonly hasTracker: boolean;
  /** It has this identity already: nothing to do. */
  readonly isDone: boolean;
}

export interface RebuildPlan {
  readonly deploymentId: string;
  readonly generation: string;
  readonly drives: readonly RebuiltDrive[];
  /** Peers that said nothing of use, with the reason. */
  readonly silent: readonly { readonly path: string; readonly remark: string }[];
}

export interface FreeSlot extends DriveSlot {
  readonly driveId: string;
}

/** A slot that a lost drive may have had. */
export interface SlotCandidate extends FreeSlot {
  /** Host and folder of the layout, where it is known. */
  readonly place: string | undefined;
}

/** Nothing tells which of several slots a lost drive had: somebody must say. */
export interface OpenSlot {
  /** Of `lost`. */
  readonly index: number;
  readonly path: string;
  readonly candidates: readonly SlotCandidate[];
  readonly silent: RebuildPlan['silent'];
}
