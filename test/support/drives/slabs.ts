/** Makes the memory of the process's arena scarce, and counts what is left of it. */
import type { Slab } from '../../../src/shared/erasure/index.js';

type Take = (size: number) => Slab | undefined;

/** Takes all slabs that `take` grants, except for `left`. */
export function takeSlabs(take: Take, left = 0): Disposable & { readonly count: number } {
  const slabs: Slab[] = [];
  for (let slab = take(1); slab !== undefined; slab = take(1)) slabs.push(slab);
  for (const slab of slabs.slice(0, left)) slab.release();
  return { count: slabs.length, [Symbol.dispose]: () => slabs.forEach((slab) => slab.release()) };
}

export const countSlabs = (take: Take): number => takeSlabs(take, Infinity).count;
