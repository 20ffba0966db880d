/** Which releases may form a cluster: a node joins only nodes of its own release, the one before and the one after. */

/** The internode protocol of this release. Every release increments it, whether or not the protocol has changed. */
export const PEER_VERSION = 2;
/** Releases 0.1 to 0.6 all report this version. They authenticate their internode traffic, but do not encrypt it. */
export const FIRST_VERSION = 1;

export const UPGRADE_PATH =
  'upgrade all nodes one release at a time, or stop all nodes and start them all with the new release';

/**
 * Why this node (`self`) refuses `node` for its protocol version, as a sentence that makes sense in the log of either
 * node; undefined if the version is accepted.
 */
export function versionDifference(self: string, node: string, version: number): string | undefined {
  if (version >= FIRST_VERSION && Math.abs(version - PEER_VERSION) <= 1) return undefined;
  return (
    `node ${node} uses internode protocol version ${version} and node ${self} version ${PEER_VERSION}, so their ` +
    `releases are too far apart: ${UPGRADE_PATH}`
  );
}
