/** Read-only recovery from an erasure set that has no quorum. */
export { salvagedKeys, salvagedKey, type SalvagedKey } from './salvaged-keys.js';
export { alternativeShards, readSalvaged } from './open.js';
export type * from './types.js';
