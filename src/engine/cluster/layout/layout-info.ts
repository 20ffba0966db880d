/** Checks that all nodes of a cluster were started with the same drives in the same order. */
import { plural } from '../../../shared/base/index.js';
import { RESIZE_TO, type ClusterLayout, type TypedPool } from './endpoints.js';

/** The summary of a node's drive arguments, which the node sends to the other nodes for comparison. */
export function layoutInfo(layout: ClusterLayout): readonly TypedPool[] {
  return layout.pools.map(({ commandLine, drives, setSize, isAdded }) => ({
    commandLine,
    drives: drives.map(({ node, path }) => `${node?.name ?? ''}${path}`),
    setSize,
    ...(isAdded === true && { isAdded }),
  }));
}

/**
 * Describes how the arguments of `node` differ from this node's, or returns undefined if they match. `facts` is the
 * `layoutInfo` that `node` sent. Both nodes log the text, so it names both.
 */
export function layoutDifference(layout: ClusterLayout, node: string, facts: unknown): string | undefined {
  const own = layoutInfo(layout);
  const us = `node ${layout.nodes.find(({ isThisNode }) => isThisNode)?.name ?? ''}`;
  const others = Array.isArray(facts) ? (facts as Partial<TypedPool>[]) : [];
  if (others.length !== own.length)
    return `node ${node} was started with ${plural(others.length, 'pool')}, ${us} with ${plural(own.length, 'pool')}; start all nodes with the same arguments`;
  for (const [index, pool] of own.entries()) {
    const other = others[index];
    const drives = Array.isArray(other?.drives) ? other.drives : [];
    const which = own.length === 1 ? '' : ` for pool ${index + 1}`;
    if (drives.length !== pool.drives.length)
      return `node ${node} was started with ${plural(drives.length, 'drive')}${which}, ${us} with ${plural(pool.drives.length, 'drive')}; start all nodes with the same arguments`;
    const position = pool.drives.findIndex((drive, slot) => drive !== drives[slot]);
    if (position >= 0) {
      return `node ${node} has ${String(drives[position])} as drive ${position + 1}${which}, ${us} has ${pool.drives[position] ?? ''}; start all nodes with the same arguments in the same order`;
    }
    if (other?.isAdded !== pool.isAdded)
      return `only one of node ${node} and ${us} has ${RESIZE_TO} before pool ${index + 1}; start all nodes with the same arguments`;
    if (other?.setSize !== pool.setSize) {
      return (
        `node ${node} uses erasure sets of ${String(other?.setSize)} drives${which}, ${us} uses ${pool.setSize}; ` +
        'set MINIO_ERASURE_SET_DRIVE_COUNT to the same value on all nodes'
      );
    }
  }
  return undefined;
}
