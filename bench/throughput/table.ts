/** The rows of the throughput table, what each must reach, and how they are printed. */

interface Goal {
  readonly workload: string;
  /** Which side of the limit is good. */
  readonly better: 'higher' | 'lower';
  readonly required: number;
  /** Undefined for ratios. */
  readonly unit?: string;
}

const atLeast = (workload: string, required: number): Goal => ({ workload, better: 'higher', required });
const atMost = (workload: string, required: number, unit?: string): Goal => ({
  workload,
  better: 'lower',
  required,
  ...(unit !== undefined && { unit }),
});

const GOALS = {
  'node-get-10m': atLeast('One node, GET 10 MiB x8', 1),
  'node-get-1m': atLeast('One node, GET 1 MiB x8', 1),
  'node-get-4k': atLeast('One node, GET 4 KiB x16', 1),
  'node-stat': atLeast('One node, STAT x16', 1),
  'node-list': atLeast('One node, LIST x4', 1),
  'node-put-4k': atLeast('One node, PUT 4 KiB x16', 1),
  'node-put-1m': atLeast('One node, PUT 1 MiB x8', 1),
  'node-put-10m': atLeast('One node, PUT 10 MiB x8', 1),
  'node-delete': atLeast('One node, DELETE x16', 0.8),
  'cluster-get-10m': atLeast('Four nodes, GET 10 MiB x8', 0.9),
  'cluster-put-10m': atLeast('Four nodes, PUT 10 MiB x8', 0.9),
  'workers-get-10m': atLeast('Two workers against one, GET 10 MiB x8', 1),
  'workers-get-4k': atLeast('Two workers against one, GET 4 KiB x16', 1),
  'workers-put-4k': atLeast('Two workers against one, PUT 4 KiB x16', 1),
  'workers-put-10m': atLeast('Two workers against one, PUT 10 MiB x8', 1),
  'serial-get-10m': atMost('Serial share of CPU time, GET 10 MiB', 10, '%'),
  'serial-put-10m': atMost('Serial share of CPU time, PUT 10 MiB', 10, '%'),
  mirror: atMost('`mirror` of 20 x 10 MiB down, time against mc', 2),
  'flat-page': atMost('List page under PUTs, 500,000 keys against 50,000', 1.5),
  'flat-other': atMost('Slowest other request during that listing', 0.3, 's'),
  memory: atMost('Peak memory while listing 1,000,000 keys', 350, 'MB'),
} satisfies Record<string, Goal>;

export type RowId = keyof typeof GOALS;

export interface Measurement {
  readonly mts: string;
  readonly comparedWith: string | undefined;
  /** Undefined if there was nothing to compare with. */
  readonly value: number | undefined;
  /** The first failed request, which invalidates the row. */
  readonly error?: string | undefined;
}

export class Table {
  readonly #selected: ReadonlySet<string>;
  readonly #met = new Map<RowId, boolean | undefined>();

  /** @param selection comma-separated row IDs or parts of them, such as `node`, `put` or `get-10m`; default all */
  constructor(selection: string | undefined) {
    const ids = Object.keys(GOALS);
    const matching = (part: string): string[] => {
      const found = ids.filter((id) => `-${id}-`.includes(`-${part.trim()}-`));
      if (found.length === 0) throw new Error(`MTS_BENCH_ONLY: no row matches "${part}". Rows: ${ids.join(', ')}`);
      return found;
    };
    this.#selected = new Set(selection ? selection.split(',').flatMap(matching) : ids);
    console.log('| Row | Workload | mts | Compared with | Result | Required | Met |\n|---|---|---|---|---|---|---|');
  }

  wants(...ids: readonly RowId[]): boolean {
    return ids.some((id) => this.#selected.has(id));
  }

  /** Prints a row if it is selected. */
  add(id: RowId, { mts, comparedWith = '', value, error }: Measurement): void {
    if (!this.wants(id)) return;
    const { workload, better, required, unit }: Goal = GOALS[id];
    const isReached = value === undefined ? undefined : better === 'higher' ? value >= required : value <= required;
    const isMet = error === undefined ? isReached : false;
    this.#met.set(id, isMet);
    const suffix = unit === undefined ? '' : ` ${unit}`;
    const cells = [
      `\`${id}\``,
      workload,
      mts,
      comparedWith,
      value === undefined ? '' : `${value.toFixed(unit === 'MB' ? 0 : unit === '%' ? 1 : 2)}${suffix}`,
      `${better === 'higher' ? '≥' : '≤'} ${required}${suffix}`,
      error === undefined ? (isMet === undefined ? 'Not compared' : isMet ? 'Yes' : 'No') : `Failed: ${error}`,
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }

  summarize(): void {
    const having = (state: boolean | undefined): RowId[] =>
      [...this.#met].flatMap(([id, isMet]) => (isMet === state ? [id] : []));
    console.log(`\n${having(true).length} of ${this.#met.size} rows meet the requirement.`);
    if (having(false).length > 0) console.log(`Not met: ${having(false).join(', ')}`);
    if (having(undefined).length > 0)
      console.log(`Not compared: ${having(undefined).join(', ')}. Set MTS_MINIO and MTS_MC to the programs' paths.`);
  }
}

/** What all groups of rows work with. */
export interface BenchContext {
  readonly table: Table;
  /** An empty directory of the group's own. */
  readonly folder: string;
  /** Load time per row and server. */
  readonly durationMs: number;
  /** Unmeasured load time before that. */
  readonly warmUpMs: number;
  /** Path of a MinIO binary. */
  readonly minio: string | undefined;
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}
