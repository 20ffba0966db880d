/** Throws for a state that cannot occur, as in `list[index] ?? fail()`. */
export function fail(): never {
  throw new Error('assertion failed: a lost drive has no slot, or a drive table has no peer');
}
