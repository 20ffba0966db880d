/** The code of decommission and rebalance, which is loaded when one of them is first needed. */
export { decommissionJob } from './decommission-job.js';
export { poolMoves } from './pool-moves.js';
export { rebalanceJob } from './rebalance-job.js';
