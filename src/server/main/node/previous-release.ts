/**
 * Distinguishes nodes of release 0.6, which may stay in the cluster during a rolling upgrade, from nodes of older
 * releases, which may not. Both report protocol version 1, but only 0.6 serves `NESTED_CALL`, and does so as soon as
 * its port is open.
 */
import { isStorageError, silentLog, systemRandom } from '../../../shared/base/index.js';
import type { ClusterLayout } from '../../../engine/cluster/index.js';
import { connectPeer, PeerError, UPGRADE_PATH, type NodeOptions } from '../../../shared/net/index.js';

/** The internode call that lists other drives inside a drive's directory. */
export const NESTED_CALL = 'drive.nested';
const CALL_MS = 2000;

/** Returns the reason to refuse the node, or undefined. Rejects if the node cannot be asked. */
export async function olderThanPrevious(
  options: NodeOptions,
  { nodes, scheme = 'http' }: ClusterLayout,
  node: string,
): Promise<string | undefined> {
  const known = nodes.find(({ name }) => name === node);
  if (known === undefined)
    return `node ${node} is not in the arguments of node ${options.node}; start all nodes with the same arguments`;
  const address = { node, host: known.host, port: known.port, scheme };
  const peer = connectPeer({ ...options, log: silentLog, address, random: systemRandom, hasOneConnection: true });
  try {
    await new Promise((settled) => peer.onChange(settled));
    if (peer.state.kind === 'refused') return peer.state.reason;
    // No drive has an empty path, so a node that knows the call responds with drive-not-found.
    await peer.call(NESTED_CALL, '', { deadlineMs: CALL_MS });
  } catch (error) {
    if (error instanceof PeerError && error.fault === 'unsupported')
      return `node ${node} runs a release before 0.6, which node ${options.node} cannot join: ${UPGRADE_PATH}`;
    if (!isStorageError(error, 'drive-not-found')) throw error;
  } finally {
    await peer.close();
  }
  return undefined;
}
