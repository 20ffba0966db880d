/** The dashboard's data and UI state, as one value. */
import type { HistoryQuery } from '../../shared/history/index.js';
import type { DashboardValue, Folder, SeenRequest, WantedChange } from '../operations/index.js';
import type { EventRow } from '../views/index.js';

/** The shortest poll interval. `mts cluster status --watch` polls at the same interval. */
const POLL_MS = 2000;
const DRIVES_PER_POLL = 250;

/**
 * The poll interval. Responses grow with the number of drives, so a large cluster is polled less often, which bounds
 * the load on the server and on the dashboard.
 */
export function pollMs({ cluster }: DashboardValue): number {
  const drives = cluster === undefined ? 0 : cluster.drivesOnline + cluster.drivesOffline;
  return POLL_MS * Math.max(1, Math.ceil(drives / DRIVES_PER_POLL));
}

export type Panel =
  | 'problems'
  | 'drives'
  | 'nodes'
  | 'buckets'
  | 'capacity'
  | 'traffic'
  | 'clients'
  | 'healing'
  | 'jobs'
  | 'requests';

export type Order = 'size' | 'objects' | 'name';

/** Panels that are lists, and the lists that take the whole screen. */
export type ListName = PageKind | 'requests' | 'trace' | 'history' | 'browser';

/** The lists whose items have a page, which is a full-screen view of one item. */
export type PageKind = 'drives' | 'nodes' | 'jobs' | 'buckets' | 'clients';

export interface Subject {
  readonly kind: PageKind;
  readonly id: string;
}

/**
 * For each item, the recent values of each graph on its page. NaN marks a missing value; unlike undefined, it lets V8
 * store the array as plain numbers.
 */
export type Trends = ReadonlyMap<string, readonly (readonly number[])[]>;

export interface Change {
  readonly action: WantedChange['action'] | 'cancel';
  /** The drive, the node or the job, as it is written in commands. */
  readonly name: string;
}

/** The dialog for a Change. It shows the plan, asks for confirmation, and then shows the result. */
export interface Dialog {
  readonly stage: 'planning' | 'asking' | 'working' | 'ended';
  /** The command line that does the same. */
  readonly command: string;
  /** The plan, and at the end the result. */
  readonly sentences: readonly string[];
  readonly question?: string;
  readonly isFailed?: boolean;
}

export const HISTORY_DAYS = 7;

export interface HistoryUpdate {
  /** Newest first; absent until the history has been read. */
  readonly rows?: readonly EventRow[];
  /** Why the rows are incomplete or out of date. */
  readonly warnings: readonly string[];
}

export interface HealTarget {
  /** For display: `bucket photos`, `pool 1 set 2`. */
  readonly label: string;
  /** The bucket to heal. Empty to heal everything in the erasure set that `pool` and `set` select. */
  readonly path: string;
  /** `pool` and `set` are zero-based indexes. */
  readonly pool?: number;
  readonly set?: number;
  /** The number of objects, if known. */
  readonly objectsTotal: number | undefined;
}

/** A heal that was started from this dashboard. */
export interface HealJob {
  readonly target: HealTarget;
  readonly startedMs: number;
  readonly objects: number;
  readonly healed: number;
  readonly failed: number;
  readonly bytes: number;
  /** undefined while it runs. `failure` is empty if it completed. */
  readonly end: { readonly atMs: number; readonly failure: string } | undefined;
}

export type Prompt = { readonly kind: 'heal'; readonly target: HealTarget } | { readonly kind: 'quit' };

export interface State {
  readonly alias: string;
  /** The host of the node that is used because the alias's own node is down; undefined otherwise. */
  readonly node?: string | undefined;
  readonly columns: number;
  readonly rows: number;
  readonly value: DashboardValue;
  readonly nowMs: number;
  readonly view: 'panels' | 'help' | 'trace' | 'history' | 'browser' | 'page';
  /** The item whose page is open. */
  readonly page: Subject | undefined;
  readonly trends: Trends;
  /** Covers the view while it is open. */
  readonly dialog: Dialog | undefined;
  /** The folder in the object browser, sorted by `order`; undefined while the browser is closed. */
  readonly folder: Folder | undefined;
  readonly order: Order;
  /** Why the admin API is unavailable; empty if it is available. Without it, only the object browser works. */
  readonly adminFailure: string;
  readonly panel: Panel;
  /** True if `panel`, the panel with the keyboard focus, fills the whole screen. */
  readonly isZoomed: boolean;
  /** The selected id of each list; the first item is selected if the id is not in the list. */
  readonly chosen: Readonly<Record<ListName, string>>;
  readonly filters: Readonly<Record<ListName, string>>;
  /** The list whose filter is being typed. */
  readonly typing: ListName | undefined;
  readonly question: Prompt | undefined;
  /** Oldest first. */
  readonly heals: readonly HealJob[];
  /** Newest first. */
  readonly trace: readonly SeenRequest[];
  /** Why the trace is interrupted; empty while it works. */
  readonly traceFailure: string;
  readonly history: HistoryUpdate;
  /** A message about the last key press; cleared by the next one. */
  readonly notice: string;
}

/** A side effect that the reducer requests. */
export type Effect =
  | { readonly kind: 'quit'; readonly isInterrupted: boolean }
  | { readonly kind: 'heal'; readonly target: HealTarget }
  | { readonly kind: 'browse'; readonly path: string; readonly isRecount: boolean }
  | { readonly kind: 'close-browser' }
  | { readonly kind: 'plan'; readonly change: Change }
  | { readonly kind: 'confirm' | 'dismiss' }
  /** `of` limits the history to one item. */
  | { readonly kind: 'trace' | 'history'; readonly isOn: boolean; readonly of?: HistoryQuery };

export interface Step {
  readonly state: State;
  readonly effects: readonly Effect[];
}

export type Size = Pick<State, 'columns' | 'rows'>;

export function initialState(alias: string, size: Size, value: DashboardValue): State {
  const none = {
    drives: '',
    nodes: '',
    jobs: '',
    buckets: '',
    clients: '',
    requests: '',
    trace: '',
    history: '',
    browser: '',
  };
  return {
    alias,
    ...size,
    value,
    nowMs: value.atMs,
    view: 'panels',
    page: undefined,
    trends: new Map(),
    dialog: undefined,
    folder: undefined,
    order: 'size',
    adminFailure: '',
    panel: 'drives',
    isZoomed: false,
    chosen: none,
    filters: none,
    typing: undefined,
    question: undefined,
    heals: [],
    trace: [],
    traceFailure: '',
    history: { warnings: [] },
    notice: '',
  };
}

/** The list that has the keyboard focus; undefined for panels that are not lists. */
export function listOf({ view, panel }: State): ListName | undefined {
  if (view === 'trace' || view === 'history' || view === 'browser') return view;
  if (view === 'page') return 'history';
  return panel === 'problems' || panel === 'capacity' || panel === 'traffic' || panel === 'healing' ? undefined : panel;
}
