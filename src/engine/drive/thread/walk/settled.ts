/**
 * Decides whether a directory's timestamp will reveal every later change. Two changes in quick succession can get the
 * same timestamp: the kernel's clock ticks at intervals of up to 10 ms, and file systems that store whole seconds
 * advance in steps of up to two seconds. So a timestamp is trusted ("has settled") only once it is older than that.
 */
const TICK_MS = 100;
const WHOLE_SECONDS_MS = 2100;

/** @param checkedMs the time just before the directory's stat */
export function hasSettled(ctimeMs: number, checkedMs: number): boolean {
  return checkedMs - ctimeMs > (ctimeMs % 1000 === 0 ? WHOLE_SECONDS_MS : TICK_MS);
}
