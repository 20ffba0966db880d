/**
 * base: errors, limits, clock, logging, key order and other small helpers that all modules share. It does no I/O and
 * imports no other module of this project.
 */
export { ByteFeed, type FeedProgress } from './byte-feed.js';
export * from './charges.js';
export * from './clock.js';
export * from './closest.js';
export type * from './confirmed.js';
export * from './content-type.js';
export * from './copy-bytes.js';
export * from './decode-text.js';
export * from './digest-set.js';
export * from './digest.js';
export * from './duration.js';
export * from './ellipses.js';
export * from './error-text.js';
export * from './errors.js';
export * from './example-credentials.js';
export * from './free-memory.js';
export * from './in-flight-map.js';
export * from './key-order.js';
export * from './limits.js';
export * from './log.js';
export * from './memory-budget.js';
export * from './most-frequent.js';
export * from './in-slices.js';
export * from './parallel.js';
export * from './pause.js';
export * from './process.js';
export * from './read-ahead.js';
export * from './request-memory.js';
export * from './retry.js';
export * from './revalidated.js';
export * from './sanitize.js';
export * from './shared-memory.js';
export * from './shared-ranges.js';
export * from './shortage.js';
export * from './signing-key.js';
export * from './sizes.js';
export * from './slots.js';
export * from './thread.js';
export * from './thread-pool.js';
export * from './time-left.js';
export * from './trace.js';
export * from './typed-flags.js';
export * from './shell.js';
export * from './values.js';
export * from './wildcard.js';
