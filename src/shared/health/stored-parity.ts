/** The parity that versions were written with, which can differ from the current setting. */

export interface ParityUsage {
  readonly parity: number;
  /** Their owners chose the storage class REDUCED_REDUNDANCY. */
  readonly isReduced: boolean;
  versions: number;
  bytes: number;
}

/** What is known about the versions of one erasure set. */
export interface StoredParity {
  /**
   * The lowest parity of the counted STANDARD versions, and of every setting since that count began. Without a count,
   * versions can have less.
   */
  readonly lowest: number;
  /** Absent until the scanner has counted the set. */
  readonly counted?: { readonly atMs: number; readonly parities: readonly ParityUsage[] };
}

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
