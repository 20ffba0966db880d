/**
 * A matrix that shows where the damage is, with a row for each drive and the object versions along the columns. Each
 * column starts as one version. To bound memory, adjacent columns are merged whenever there are too many.
 */
import type { SalvageState } from '../../../engine/store/index.js';

export interface DamageMapColumn {
  readonly firstName: string;
  lastName: string;
  objects: number;
  lost: number;
  degraded: number;
  /** For each drive (row): how many of this column's versions are intact on it. */
  readonly good: number[];
  /** For each drive (row): how many of this column's versions belong to the drive's erasure set. */
  readonly seen: number[];
}

const COLUMNS_MAX = 512;

export class DamageMap {
  #columns: DamageMapColumn[] = [];
  #objectsPerColumn = 1;

  /** @param rowCount the number of drives in all erasure sets */
  constructor(private readonly rowCount: number) {}

  get columns(): readonly DamageMapColumn[] {
    return this.#columns;
  }

  /**
   * Adds a version. `states` has the version's state on each drive of its erasure set, and `firstRow` is the row of
   * that set's first drive.
   */
  add(name: string, verdict: 'whole' | 'degraded' | 'lost', firstRow: number, states: readonly SalvageState[]): void {
    const column = this.#column(name);
    column.objects++;
    if (verdict === 'lost') column.lost++;
    else if (verdict === 'degraded') column.degraded++;
    for (const [i, state] of states.entries()) {
      column.seen[firstRow + i] = (column.seen[firstRow + i] ?? 0) + 1;
      if (state === 'ok') column.good[firstRow + i] = (column.good[firstRow + i] ?? 0) + 1;
    }
  }

  #column(name: string): DamageMapColumn {
    const last = this.#columns.at(-1);
    if (last !== undefined && last.objects < this.#objectsPerColumn) {
      last.lastName = name;
      return last;
    }
    if (this.#columns.length === COLUMNS_MAX) {
      this.#columns = this.#columns.flatMap((column, i) => (i % 2 === 0 ? [joined(column, this.#columns[i + 1])] : []));
      this.#objectsPerColumn *= 2;
    }
    const zeros = (): number[] => new Array<number>(this.rowCount).fill(0);
    const column = { firstName: name, lastName: name, objects: 0, lost: 0, degraded: 0, good: zeros(), seen: zeros() };
    this.#columns.push(column);
    return column;
  }
}

function joined(one: DamageMapColumn, other: DamageMapColumn | undefined): DamageMapColumn {
  if (other === undefined) return one;
  const sum = (a: readonly number[], b: readonly number[]): number[] => a.map((value, i) => value + (b[i] ?? 0));
  return {
    firstName: one.firstName,
    lastName: other.lastName,
    objects: one.objects + other.objects,
    lost: one.lost + other.lost,
    degraded: one.degraded + other.degraded,
    good: sum(one.good, other.good),
    seen: sum(one.seen, other.seen),
  };
}
