/** The rows of the throughput table, and how they are printed. */

interface Row {
  readonly workload: string;
  /** Undefined for ratios. */
  readonly unit?: string;
}

const ROWS = {
  'node-get-10m': { workload: 'One node, GET 10 MiB x8' },
  'node-get-1m': { workload: 'One node, GET 1 MiB x8' },
  'node-get-4k': { workload: 'One node, GET 4 KiB x16' },
  'node-stat': { workload: 'One node, STAT x16' },
  'node-list': { workload: 'One node, LIST x4' },
  'node-put-4k': { workload: 'One node, PUT 4 KiB x16' },
  'node-put-1m': { workload: 'One node, PUT 1 MiB x8' },
  'node-put-10m': { workload: 'One node, PUT 10 MiB x8' },
  'node-delete': { workload: 'One node, DELETE x16' },
  'warp-put-10m': { workload: 'One node, warp PUT 10 MiB x8 in signed chunks' },
  'cluster-get-10m': { workload: 'Four nodes, GET 10 MiB x8' },
  'cluster-put-10m': { workload: 'Four nodes, PUT 10 MiB x8' },
  'tls-node-get-10m': { workload: 'One node with TLS, GET 10 MiB x8' },
  'tls-node-put-10m': { workload: 'One node with TLS, PUT 10 MiB x8' },
  'tls-cluster-get-10m': { workload: 'Four nodes with TLS, GET 10 MiB x8' },
  'tls-cluster-put-10m': { workload: 'Four nodes with TLS, PUT 10 MiB x8' },
  'sse-get-10m': { workload: 'One node with SSE-S3, GET 10 MiB x8' },
  'sse-put-10m': { workload: 'One node with SSE-S3, PUT 10 MiB x8' },
  'real-get-4k': { workload: 'Four nodes under real conditions, GET 4 KiB x16' },
  'real-get-10m': { workload: 'Four nodes under real conditions, GET 10 MiB x8' },
  'real-put-4k': { workload: 'Four nodes under real conditions, PUT 4 KiB x16' },
  'real-put-10m': { workload: 'Four nodes under real conditions, PUT 10 MiB x8' },
  'crowd-get-10m': { workload: 'GET 10 MiB x8 beside 400 slow clients, against alone' },
  'crowd-put-10m': { workload: 'PUT 10 MiB x8 beside 400 slow clients, against alone' },
  'crowd-memory': { workload: 'Peak memory with those clients' },
  'slow-reads': { workload: 'Bytes read per byte sent, 100 slow downloads' },
  'workers-get-10m': { workload: 'Two workers against one, GET 10 MiB x8' },
  'workers-get-4k': { workload: 'Two workers against one, GET 4 KiB x16' },
  'workers-put-4k': { workload: 'Two workers against one, PUT 4 KiB x16' },
  'workers-put-10m': { workload: 'Two workers against one, PUT 10 MiB x8' },
  'serial-get-10m': { workload: 'Serial share of CPU time, GET 10 MiB', unit: '%' },
  'serial-put-10m': { workload: 'Serial share of CPU time, PUT 10 MiB', unit: '%' },
  mirror: { workload: '`mirror` of 20 x 10 MiB down, time against mc' },
  'flat-page': { workload: 'List page under PUTs, 500,000 keys against 50,000' },
  'flat-other': { workload: 'Slowest other request during that listing', unit: 's' },
  memory: { workload: 'Peak memory while listing 1,000,000 keys', unit: 'MB' },
} satisfies Record<string, Row>;

export type RowId = keyof typeof ROWS;

export interface Measurement {
  readonly mts: string;
  readonly comparedWith: string | undefined;
  /** Undefined if there was nothing to compare with. */
  readonly value: number | undefined;
  /** The first failed request, which invalidates the row. */
  readonly error?: string | undefined;
}

/** @param selection comma-separated row IDs or parts of them, such as `node`, `put` or `get-10m`; default all */
export function selectRows(ids: readonly string[], selection: string | undefined): Set<string> {
  const matching = (part: string): string[] => {
    const found = ids.filter((id) => (ids.includes(part) ? id === part : `-${id}-`.includes(`-${part}-`)));
    if (found.length === 0) throw new Error(`MTS_BENCH_ONLY: no row matches "${part}". Rows: ${ids.join(', ')}`);
    return found;
  };
  return new Set(selection ? selection.split(',').flatMap((part) => matching(part.trim())) : ids);
}

export class Table {
  readonly #selected: ReadonlySet<string>;
  readonly #uncompared: RowId[] = [];

  constructor(selection: string | undefined) {
    this.#selected = selectRows(Object.keys(ROWS), selection);
    console.log('| Row | Workload | mts | Compared with | Result |\n|---|---|---|---|---|');
  }

  wants(...ids: readonly RowId[]): boolean {
    return ids.some((id) => this.#selected.has(id));
  }

  /** Prints a row if it is selected. */
  add(id: RowId, { mts, comparedWith = '', value, error }: Measurement): void {
    if (!this.wants(id)) return;
    const { workload, unit }: Row = ROWS[id];
    if (value === undefined) this.#uncompared.push(id);
    const suffix = unit === undefined ? '' : ` ${unit}`;
    const result = value === undefined ? '' : `${value.toFixed(unit === 'MB' ? 0 : unit === '%' ? 1 : 2)}${suffix}`;
    const cells = [`\`${id}\``, workload, mts, comparedWith, error === undefined ? result : `Failed: ${error}`];
    console.log(`| ${cells.join(' | ')} |`);
  }

  summarize(): void {
    if (this.#uncompared.length > 0)
      console.log(`\nNot compared: ${this.#uncompared.join(', ')}. Set MTS_MINIO and MTS_MC to the programs' paths.`);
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
