/** The code of decommission, rebalance and parity upgrade, which is loaded when one of them is first needed. */
export { decommissionJob } from './decommission-job.js';
export { poolMoves } from './pool-moves.js';
export { rebalanceJob } from './rebalance-job.js';
export { upgradeParityJob } from './upgrade-parity-job.js';
