/**
 * The layout of the dashboard's panels. From top to bottom, the screen has a two-line header, the panel that lists the
 * cluster's problems, a left and a right column of panels, and a two-line footer. A zoomed panel replaces all other
 * panels. Widths are in characters, and heights in lines.
 */
import { arrangeDrives, idsOfLine, listHeight, setColumns } from './drive-map.js';
import { driveGroups, requestItems, type DriveGroup } from './lists.js';
import { problemLines } from './problem-lines.js';
import type { Panel, State } from './state.js';

export const COLUMNS_MIN = 60;
export const ROWS_MIN = 18;
const HEADER_LINES = 2;
const FOOTER_LINES = 2;
/** Blank screen columns between the left and the right panels. */
export const GAP = 2;

/**
 * The width of the text in front of the path in a drive's line, when that text includes the usage bar, the capacity and
 * the latency.
 */
export const DRIVE_FACTS_COLUMNS = 52;
/** Long drive paths widen the left column only as far as the right column keeps this width. */
const RIGHT_COLUMNS_MIN = 60;

/** The width of the longest drive path, without the scheme. */
export function pathColumns(state: State): number {
  const endpoints = allDrives(state).flatMap(({ drives }) => drives.map(({ drive }) => drive.endpoint));
  return Math.max(0, ...endpoints.map((endpoint) => endpoint.replace(/^https?:\/\//, '').length));
}

const allDrives = (state: State): DriveGroup[] => driveGroups({ ...state, filters: { ...state.filters, drives: '' } });

export interface PanelBox {
  readonly panel: Panel;
  readonly width: number;
  /** The panel's height, including its title. */
  readonly height: number;
}

export interface Layout {
  /** The panel above the columns, as wide as the screen: the problems, or the panel that is zoomed. */
  readonly top: PanelBox;
  /** The left and the right column, each with its panels from top to bottom. Empty if a panel is zoomed. */
  readonly columns: readonly (readonly PanelBox[])[];
}

/** The heights that a panel asks for. They include its title line, which every panel always gets. */
interface PaneRequest {
  readonly panel: Panel;
  /** The panel gets this many lines before a panel with a larger `rank` number gets more than its title line. */
  readonly least: number;
  readonly rank: number;
  /** The panel gets this many lines if enough remain. */
  readonly wanted: number;
}

export function bodyHeight({ rows }: Pick<State, 'rows'>): number {
  return rows - HEADER_LINES - FOOTER_LINES;
}

export function isTooSmall({ columns, rows }: Pick<State, 'columns' | 'rows'>): boolean {
  return columns < COLUMNS_MIN || rows < ROWS_MIN;
}

/** The jobs panel asks for lines for at most this many jobs. */
const JOBS_SHOWN = 4;
const CURVE_COUNT = 6;
/**
 * If the left column has at least this many lines to spare, the healing, jobs and requests panels move there from the
 * right column, which leaves more lines for the traffic graphs.
 */
const SPARE_LINES = 12;
/**
 * The drives are shown as a map (one symbol each) instead of a list if the list would leave too little for the other
 * panels of its column: fewer than this many lines, and also less than a third of the height.
 */
const BELOW_DRIVES_LINES = 18;
/** The panel of problems grows only as far as the two columns below it keep this many lines. */
const COLUMN_LINES_MIN = 8;

export function layoutOf(state: State): Layout {
  const body = bodyHeight(state);
  if (state.isZoomed) return { top: { panel: state.panel, width: state.columns, height: body }, columns: [] };
  const problemsMax = Math.min(Math.floor(body / 2), body - COLUMN_LINES_MIN - 1);
  const top = {
    panel: 'problems',
    width: state.columns,
    height: 1 + problemLines(state, problemsMax).lines.length,
  } as const;
  const height = body - top.height;
  const { cluster, buckets, jobs, space, clients = [] } = state.value;
  const drives = drivesBox(state, height);
  const nodes = cluster?.nodes.length ?? 1;
  const heals = (cluster?.sets ?? []).reduce((sum, { healing }) => sum + healing, state.heals.length);
  const running = (jobs ?? []).filter((job) => job.state === 'running').length;
  const stock: PaneRequest[] = [
    { panel: 'drives', rank: 0, least: 1 + Math.min(drives.lines, drives.linesMax), wanted: 1 + drives.lines },
    { panel: 'nodes', rank: 2, least: 2, wanted: 1 + nodes },
    { panel: 'buckets', rank: 3, least: 2, wanted: 1 + buckets.length },
    { panel: 'capacity', rank: 1, least: 3, wanted: space?.counted === undefined ? 3 : 4 },
  ];
  const activity: PaneRequest[] = [
    { panel: 'healing', rank: heals > 0 ? 0 : 4, least: heals > 0 ? 1 + Math.min(heals, 3) : 3, wanted: 3 + heals },
    ...(jobs === undefined
      ? []
      : [
          {
            panel: 'jobs',
            rank: running > 0 ? 0 : 5,
            least: 2,
            wanted: 1 + Math.min(jobs.length, JOBS_SHOWN),
          } as const,
        ]),
    {
      panel: 'requests',
      rank: 2,
      least: 2,
      wanted: 1 + Math.min(2 * requestItems(state).length, Math.floor(height / 5)),
    },
  ];
  const load: PaneRequest[] = [
    { panel: 'traffic', rank: 1, least: 4, wanted: 1 + CURVE_COUNT },
    { panel: 'clients', rank: 3, least: 2, wanted: 1 + Math.min(clients.length, Math.floor(height / 5)) },
  ];
  const isActivityLeft = height - stock.reduce((sum, { wanted }) => sum + wanted, 0) >= SPARE_LINES;
  return {
    top,
    columns: [
      share(height, drives.width, isActivityLeft ? [...stock, ...activity] : stock),
      share(height, state.columns - GAP - drives.width, isActivityLeft ? load : [...load, ...activity]),
    ],
  };
}

/**
 * Returns the width of the left column, the lines that the drives need in it, and `linesMax`, the longest list of
 * drives that is not replaced by a map.
 */
function drivesBox(state: State, height: number): Record<'width' | 'lines' | 'linesMax', number> {
  const groups = allDrives(state);
  const half = Math.floor((state.columns - GAP) / 2);
  const linesMax = Math.max(Math.floor((2 * height) / 3) - 1, height - BELOW_DRIVES_LINES);
  const widest = state.columns - GAP - RIGHT_COLUMNS_MIN;
  if (listHeight(groups) <= linesMax) {
    const width = Math.max(half, Math.min(DRIVE_FACTS_COLUMNS + pathColumns(state), widest));
    return { width, lines: Math.max(1, listHeight(groups)), linesMax };
  }
  // If the map has several erasure sets on each line, widen the left column a little if one more set then fits.
  const rounded = Math.ceil(half / setColumns(groups)) * setColumns(groups);
  const width = groups.length > linesMax && (rounded <= widest || rounded <= half + GAP) ? rounded : half;
  return { width, lines: arrangeDrives(groups, width, linesMax).length, linesMax };
}

/**
 * Divides the height of a column among its panels. In the order of `rank`, each panel first gets its `least` height.
 * The panels then grow in turns, one line at a time, up to their `wanted` heights. The traffic panel and the column's
 * last panel get the remaining lines.
 */
function share(height: number, width: number, requests: readonly PaneRequest[]): PanelBox[] {
  const boxes = requests.map((request) => ({ ...request, height: 1 }));
  let left = height - boxes.length;
  const grow = (box: (typeof boxes)[number], by: number): void => {
    const granted = Math.max(0, Math.min(by, left));
    box.height += granted;
    left -= granted;
  };
  const ranked = [...boxes].sort((a, b) => a.rank - b.rank);
  for (const box of ranked) grow(box, box.least - 1);
  while (left > 0 && boxes.some((box) => box.height < box.wanted))
    for (const box of ranked) grow(box, Math.min(1, box.wanted - box.height));
  // The traffic panel takes the spare lines in multiples of its number of graphs, so that all have the same height.
  for (const box of boxes) if (box.panel === 'traffic') grow(box, left - (left % CURVE_COUNT));
  for (const box of boxes.slice(-1)) grow(box, left);
  return boxes.map(({ panel, height: lines }) => ({ panel, width, height: lines }));
}

export function panelBoxOf(panel: Panel, state: State): PanelBox {
  const { top, columns } = layoutOf(state);
  return columns.flat().find((box) => box.panel === panel) ?? top;
}

/** For each line of the drives panel, the IDs of its sets and drives. The arrow keys move the selection along these. */
export function driveIdLines(state: State): string[][] {
  const { width, height } = panelBoxOf('drives', state);
  return arrangeDrives(driveGroups(state), width, height - 1).map(idsOfLine);
}

export function nextPanel(state: State, step: 1 | -1): Panel {
  const { panel } = state;
  const { top, columns } = layoutOf({ ...state, isZoomed: false });
  const shown = [top, ...columns.flat()].map((box) => box.panel);
  return shown[(shown.indexOf(panel) + step + shown.length) % shown.length] ?? panel;
}

/**
 * The scroll position for a list of `count` lines, of which `height` are visible: the index of the first visible line.
 * Line `chosen` is kept as close to the middle as possible.
 */
export function firstShown(count: number, chosen: number, height: number): number {
  return Math.max(0, Math.min(chosen - Math.floor(height / 2), count - height));
}
