/** What can be saved from drives of a set without a quorum; nothing here writes. */
export { salvagedKeys, salvagedKey, type SalvagedKey } from './salvaged-keys.js';
export { alternativeShards, readSalvaged } from './open.js';
export type * from './types.js';
