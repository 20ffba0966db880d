/** The server information of three nodes with two drives each, some of which an operator took out of service. */
import type { ServerInfo, WireDrive } from '../../../src/shared/client/admin/types.js';
import { NOW_MS } from './admin-responses.js';
import { serverInfoOf } from './deployments.js';

export interface NodeCondition {
  readonly isDown?: boolean;
  /** The hours until the node's cordon expires, negative if it has expired. Undefined if the node is not cordoned. */
  readonly hoursLeft?: number | undefined;
}

export const inHours = (hours: number): string => new Date(NOW_MS + hours * 3_600_000).toISOString();

const ANNOUNCEMENT = { by: 'ada', since: inHours(-2) };
const RESOURCES = {
  cpuPercent: 12,
  memoryUsedBytes: 4e9,
  memoryTotalBytes: 10e9,
  receivedBytesPerSecond: 2048,
  sentBytesPerSecond: 1024,
};

export const TAKEN_OFFLINE: Partial<WireDrive> = { state: 'offline', mts: { takenOffline: ANNOUNCEMENT } };

/** `nodes[i]` applies to node i, and `drives[i]` to drive i. Drives are numbered consecutively across all nodes. */
export function serviceInfo(
  nodes: readonly NodeCondition[] = [],
  drives: readonly Partial<WireDrive>[] = [],
): ServerInfo {
  const offlineNodes = nodes.flatMap(({ isDown }, index) => (isDown === true ? index : []));
  const info = serverInfoOf({ pools: [{ nodes: 3, sets: 1, setSize: 6 }], parity: 3, offlineNodes });
  const servers = info.servers!.map((server, index) => {
    const { isDown, hoursLeft } = nodes[index] ?? {};
    return {
      ...server,
      drives: server.drives!.map((drive, disk) => ({ ...drive, ...drives[2 * index + disk] })),
      mts: {
        ...server.mts,
        ...(isDown !== true && { resources: RESOURCES }),
        ...(hoursLeft !== undefined && { cordon: { ...ANNOUNCEMENT, until: inHours(hoursLeft) } }),
      },
    };
  });
  return { ...info, servers };
}
