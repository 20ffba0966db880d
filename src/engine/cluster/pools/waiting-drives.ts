/** Describes the drives of a pool that cannot start yet, from the latest attempt to read each drive's format.json. */
import { mostFrequent } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { stateOf } from '../identity/format-plan.js';
import { formatKey, type FormatResponse, type SlotPosition } from '../identity/pool-format.js';
import { positionOf, type DriveCondition } from '../identity/slot-plan.js';
import type { DriveEndpoint, PoolLayout } from '../layout/endpoints.js';

export interface WaitingDrive {
  readonly endpoint: DriveEndpoint;
  /** undefined if the drive did not respond. */
  readonly drive: Drive | undefined;
  readonly poolIndex: number;
  /**
   * The drive's erasure set and its position in that set, found by its drive ID, or else by its position in the
   * arguments. undefined if uncertain: its ID is a duplicate, or it has no known ID and other drives are out of order.
   */
  readonly slotPosition: SlotPosition | undefined;
  readonly condition: DriveCondition;
  readonly remark: string;
  /** `driveId` and `deploymentId` are empty unless the drive is formatted. */
  readonly driveId: string;
  readonly deploymentId: string;
}

export function waitingDrives(
  poolIndex: number,
  layout: PoolLayout,
  drives: readonly Drive[],
  responses: readonly FormatResponse[],
): WaitingDrive[] {
  const reference = mostFrequent(responses.flatMap((one) => (one.kind === 'formatted' ? [formatKey(one.format)] : [])));
  const slots = responses.map((one) =>
    one.kind === 'formatted' && formatKey(one.format) === reference ? one.format.sets.flat().indexOf(one.driveId) : -1,
  );
  const isInOrder = slots.every((slot, position) => slot < 0 || slot === position);
  return layout.drives.map((endpoint, position): WaitingDrive => {
    const response = responses[position] ?? { kind: 'offline', reason: 'has not responded yet' };
    const common = { endpoint, poolIndex, drive: response.kind === 'offline' ? undefined : drives[position] };
    const expected = isInOrder ? positionOf(position, layout.setSize) : undefined;
    if (response.kind !== 'formatted') {
      const condition = response.kind === 'rustfs' ? 'foreign' : response.kind;
      return { ...common, slotPosition: expected, condition, remark: stateOf(response), driveId: '', deploymentId: '' };
    }
    const slot = slots[position] ?? -1;
    const known = { ...common, driveId: response.driveId, deploymentId: response.format.deploymentId };
    if (slot < 0)
      return { ...known, slotPosition: expected, condition: 'foreign', remark: "is not in the pool's list of drives" };
    if (slots.indexOf(slot) !== position)
      return { ...known, slotPosition: undefined, condition: 'doubled', remark: 'has the same ID as another drive' };
    return { ...known, slotPosition: positionOf(slot, layout.setSize), condition: 'ok', remark: '' };
  });
}
