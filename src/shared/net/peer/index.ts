/** peer: authenticated, multiplexed calls and streams between nodes. */
export {
  DataResponse,
  DeferrableResponse,
  type CallHandler,
  type Caller,
  type CallOptions,
  type ClusterInfo,
  type IncomingCall,
  type Peer,
  type PeerService,
  type PeerState,
  type PeerStream,
  type StreamHandler,
} from './peer.js';
export { internodeTraffic, NO_INTERNODE_TRAFFIC, type InternodeTraffic } from './internode-traffic.js';
export { PeerError, type PeerFault } from './errors.js';
export { PEER_TIMEOUTS, type PeerTimeouts } from './timeouts.js';
export { connectPeer } from './remote-peer.js';
export { internodeKey, LOCAL_CHANNEL } from './handshake.js';
export { UPGRADE_PATH } from './versions.js';
export { isPeerUpgrade, isWorkerUpgrade, PeerServer, redirectPeer, type NodeOptions } from './server.js';
