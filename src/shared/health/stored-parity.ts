/** The parity that versions were written with, which can differ from the current setting. */
import type { ParityUsage } from '../client/admin/data-types.js';

export function addParity(sums: ParityUsage[], added: ParityUsage): ParityUsage[] {
  const sum = sums.find(({ parity, isReduced }) => parity === added.parity && isReduced === added.isReduced);
  if (sum === undefined) sums.push({ ...added });
  else {
    sum.versions += added.versions;
    sum.bytes += added.bytes;
  }
  return sums;
}

/** One entry for each parity and storage class, the lowest parity first. */
export function sumParities(all: readonly ParityUsage[]): ParityUsage[] {
  return all.reduce(addParity, []).sort((a, b) => a.parity - b.parity);
}
