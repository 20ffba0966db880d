/** The admin responses of an mts deployment of any layout, with the faults that a test chooses. */
import type { ServerInfo, WireDrive } from '../../../src/shared/client/admin/types.js';
import { NOW_MS } from './admin-responses.js';

const TIB = 1024 ** 4;

export interface PoolLayout {
  readonly nodes: number;
  readonly sets: number;
  readonly setSize: number;
}

export interface Deployment {
  readonly pools: readonly PoolLayout[];
  readonly parity: number;
  /** Nodes and drives are numbered from 0 through all pools. A drive's number is that of its slot. */
  readonly offlineNodes?: readonly number[];
  readonly fault?: (drive: number) => DriveFault | undefined;
  readonly lost?: number;
}

const FAULTS = {
  failed: (endpoint: string) => ({
    state: 'offline',
    mts: {
      remark:
        `drive ${endpoint} is offline: the directory does not exist; mount the drive, or create the directory to ` +
        'replace a lost drive with an empty one',
    },
  }),
  faulty: () => ({ state: 'faulty' }),
  rebuilding: () => ({
    healing: true,
    heal_info: {
      started: new Date(NOW_MS - 5_400_000).toISOString(),
      objects_total_size: 10 * TIB,
      items_healed: 1_250_000,
      bytes_done: 4.15 * TIB,
    },
  }),
  full: () => ({ usedspace: 16 * TIB, availspace: 0 }),
  'read-only': () => ({ mts: { readOnly: true } }),
} satisfies Record<string, (endpoint: string) => Partial<WireDrive>>;

export type DriveFault = keyof typeof FAULTS;

export const nodeName = (node: number): string => `store-${String(node + 1).padStart(2, '0')}.example.net:9000`;

/** The drives of a pool are dealt to its nodes in turn, as a server does. */
export function slotsOf(pools: readonly PoolLayout[]): { node: number; disk: number; pool: number; set: number }[] {
  return pools.flatMap(({ nodes, sets, setSize }, pool) => {
    const firstNode = pools.slice(0, pool).reduce((total, earlier) => total + earlier.nodes, 0);
    return Array.from({ length: sets * setSize }, (_, index) => ({
      node: firstNode + (index % nodes),
      disk: Math.floor(index / nodes),
      pool,
      set: Math.floor(index / setSize),
    }));
  });
}

export function serverInfoOf({ pools, parity, offlineNodes = [], fault, lost = 0 }: Deployment): ServerInfo {
  const slots = slotsOf(pools);
  const nodes = [...new Set(slots.map(({ node }) => node))];
  const drives = slots.map(({ node, disk, pool, set }, index): WireDrive => {
    const path = `/mnt/disk${disk + 1}`;
    const endpoint = nodes.length === 1 ? path : `http://${nodeName(node)}${path}`;
    const slot = index - slots.findIndex((other) => other.pool === pool && other.set === set);
    const position = { endpoint, path, pool_index: pool, set_index: set, disk_index: slot };
    if (offlineNodes.includes(node)) return { ...position, state: 'offline' };
    const own = fault?.(index);
    const space = { totalspace: 16 * TIB, usedspace: 10 * TIB, availspace: 6 * TIB };
    return { ...position, state: 'ok', ...(own !== 'failed' && space), ...(own && FAULTS[own](endpoint)) };
  });
  const stateOf = (node: number): string => (offlineNodes.includes(node) ? 'offline' : 'online');
  const network = Object.fromEntries(nodes.map((node) => [nodeName(node), stateOf(node)]));
  const unreadable = Array.from({ length: lost }, (_, index) => ({
    bucket: 'invoices',
    key: `2026/${1001 + index}.pdf`,
    reason: 'too few intact shards',
  }));
  const counted = { atMs: NOW_MS - 3 * 3_600_000, parities: [{ parity, isReduced: false, versions: 900, bytes: TIB }] };
  return {
    mode: 'online',
    buckets: { count: 2 },
    objects: { count: 412_000 * slots.length },
    usage: { size: 7 * TIB * slots.length },
    backend: {
      standardSCParity: parity,
      totalSets: pools.map(({ sets }) => sets),
      totalDrivesPerSet: pools.map(({ setSize }) => setSize),
    },
    servers: nodes.map((node) => ({
      endpoint: nodeName(node),
      state: stateOf(node),
      drives: drives.filter((_, index) => slots[index]!.node === node),
      ...(offlineNodes.includes(node)
        ? { mts: { reason: `connect ECONNREFUSED 10.0.0.${node + 1}:9000`, offlineFor: 720e9 } }
        : { uptime: 864_000, version: '0.5.0', network, mts: { journal: [], unreadable } }),
    })),
    mts: {
      storedParity: pools.map(({ sets }) => Array.from({ length: sets }, () => ({ lowest: parity, counted }))),
      losses: { count: lost, countedMs: NOW_MS },
    },
  };
}
