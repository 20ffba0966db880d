/** For unreachable states: every lost drive has a slot, and every drive table comes from a peer. */
export function fail(): never {
  throw new Error('assertion failed: a lost drive has no slot, or a drive table has no peer');
}
