/**
 * The protocol between a remote drive and the node that owns it. Every operation is `drive.<name>`. Its payload begins
 * with the drive's path on its node and its expected ID (null if not yet known), and its response with the drive's
 * state.
 */
import type { Drive, DriveState, WalkRequest } from '../drive.js';

/** Calls with plain arguments and a plain result. To add one, add a row here and a method to RemoteDrive. */
export const PLAIN_CALLS = [
  'info',
  'makeVolume',
  'statVolume',
  'listVolumes',
  'deleteVolume',
  'readFile',
  'writeFile',
  'listDir',
  'remove',
  'readFiles',
  'removeFiles',
  'findUploads',
  'readXlMeta',
  'stage',
  'commit',
  'settle',
  'listStaged',
  'commitPart',
  'statParts',
  'verifyPart',
  'moveData',
  'noteMissed',
  'listMissed',
  'missedBy',
  'forgetMissed',
  'handleOrphan',
] as const satisfies readonly (keyof Drive)[];

export type PlainCall = (typeof PLAIN_CALLS)[number];

export type DriveAddress = readonly [path: string, id: string | null];
export type StatefulResponse = readonly [state: DriveState, value: unknown];

/** Limit on shard data per message, which the receiver buffers in full. */
export const SHARD_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Identifies a part file being written. `position`, the number of bytes sent so far, lets the drive's owner check that
 * no earlier write is missing.
 */
export type PartPayload = readonly [
  ...DriveAddress,
  writer: number,
  transaction: string,
  dataDir: string,
  partNumber: number,
  position: number,
];
export type ReservePayload = readonly [...DriveAddress, transaction: string, dataDir: string];
export type ReaderPayload = readonly [
  ...DriveAddress,
  reader: number,
  volume: string,
  directory: string,
  dataDir: string,
  onlyPart?: number | null,
  /**
   * True if the caller starts reading without waiting for the response to `openData`, so that response may be deferred.
   */
  isUnawaited?: boolean,
];
export type ReadPayload = readonly [
  ...DriveAddress,
  reader: number,
  partNumber: number,
  offset: number,
  length: number,
  /**
   * If the range consists of frames (a bitrot hash and its data each), the lengths of their data. The owner then
   * verifies them, and sends zeros in place of their hashes.
   */
  pieceLengths?: readonly number[],
];
export type WalkPayload = readonly [...DriveAddress, volume: string, options: WalkRequest];
/**
 * One batch of a walk (a listing of a drive): keys with their metadata, which is null for a prefix. A walk that also
 * measures disk usage sends `Measured` items between these.
 */
export type WalkItem = readonly (readonly [key: string, meta: Uint8Array | null])[];
