/** The layout of each seed. Consecutive seeds cover all of them. */
import type { ClusterShape } from './cluster.js';
import type { Chance } from './world.js';

export interface Layout extends ClusterShape {
  readonly pools: number;
  /** True if one of the two pools is decommissioned during the faults. */
  readonly decommissions: boolean;
}

const NARROW: readonly ClusterShape[] = [
  { nodes: 4, drivesPerNode: 1 }, // 2+2
  { nodes: 5, drivesPerNode: 1 }, // 3+2
  { nodes: 3, drivesPerNode: 2 }, // 3+3
  { nodes: 2, drivesPerNode: 2 },
  { nodes: 1, drivesPerNode: 4 },
  { nodes: 1, drivesPerNode: 5 },
];
/** Layouts with 12 data and 4 parity shards. */
const WIDE: readonly ClusterShape[] = [
  { nodes: 1, drivesPerNode: 16 },
  { nodes: 4, drivesPerNode: 4 },
];
const SHAPES = [...NARROW, ...WIDE];

/** Each shape with one pool, then two pools that both stay in use, then two pools with a decommission. */
export const LAYOUT_COUNT = SHAPES.length + 2;

export function layoutOf(seed: number, chance: Chance): Layout {
  const index = seed % LAYOUT_COUNT;
  const shape = SHAPES[index - 1];
  if (shape !== undefined) return { ...shape, pools: 1, decommissions: false };
  return { ...chance.pick(NARROW), pools: 2, decommissions: index === 0 };
}
