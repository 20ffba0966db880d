/** The panel layout: two columns between a two-line header and a two-line footer. */
import { driveGroups, type DriveGroup } from './lists.js';
import type { Panel, State } from './state.js';

export const COLUMNS_MIN = 60;
export const ROWS_MIN = 18;
const HEADER_LINES = 2;
const FOOTER_LINES = 2;
/** Blank columns between the two. */
export const GAP = 2;

/** Columns of a drive in the map: ` 12 H100%`. */
export const CELL_COLUMNS = 9;
/** The columns of a drive's line in front of its path, if it also shows a usage bar, its capacity and its latency. */
export const DRIVE_FACTS_COLUMNS = 53;
/** Long paths widen the left panels only while the right ones keep this width. */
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
  /** With its title. */
  readonly height: number;
}

/** Panels from top to bottom; a single column if a panel is zoomed. */
export type Layout = readonly (readonly PanelBox[])[];

/** A panel's height, including its title: at least `least`; above `wanted` only if no other panel wants the lines. */
interface PaneRequest {
  readonly panel: Panel;
  readonly least: number;
  readonly wanted: number;
}

export function bodyHeight({ rows }: Pick<State, 'rows'>): number {
  return rows - HEADER_LINES - FOOTER_LINES;
}

export function isTooSmall({ columns, rows }: Pick<State, 'columns' | 'rows'>): boolean {
  return columns < COLUMNS_MIN || rows < ROWS_MIN;
}

/** More are shown when the panel is zoomed. */
const JOBS_SHOWN = 4;
/** With this many lines below the drives and nodes, their column takes more panels, and the graphs get the other. */
const SPARE_LINES = 34;
/** Drives become a map if their list would leave the other panels neither this many lines nor half of the column. */
const BELOW_DRIVES_LINES = 18;

export function layoutOf(state: State): Layout {
  const height = bodyHeight(state);
  if (state.isZoomed) return [[{ panel: state.panel, width: state.columns, height }]];
  const { cluster, buckets, jobs } = state.value;
  const healingDrives = (cluster?.sets ?? []).reduce((sum, { healing }) => sum + healing, 0);
  const wanted = Math.min(DRIVE_FACTS_COLUMNS + pathColumns(state), state.columns - GAP - RIGHT_COLUMNS_MIN);
  const left = Math.max(Math.floor((state.columns - GAP) / 2), wanted);
  const right = state.columns - GAP - left;
  const linesWith = (perLine: number): number =>
    allDrives(state).reduce((sum, { drives }) => sum + 1 + Math.ceil(drives.length / perLine), 0);
  const drivesMax = Math.max(Math.floor(height / 2), height - BELOW_DRIVES_LINES);
  const driveLines = linesWith(linesWith(1) < drivesMax ? 1 : Math.max(1, Math.floor(left / CELL_COLUMNS)));
  const nodes = cluster?.nodes.length ?? 1;
  const heals = healingDrives + state.heals.length;
  const fifth = Math.floor(height / 5);
  const activity: PaneRequest[] = [
    { panel: 'healing', least: heals > 0 ? 4 : 3, wanted: 3 + heals },
    ...(jobs === undefined
      ? []
      : [{ panel: 'jobs', least: 2, wanted: 1 + Math.min(jobs.length, JOBS_SHOWN) } as const]),
    { panel: 'requests', least: 2, wanted: fifth },
  ];
  const isActivityLeft = height - driveLines - nodes >= SPARE_LINES;
  return [
    share(height, left, [
      { panel: 'drives', least: Math.min(drivesMax, 1 + Math.max(1, driveLines)), wanted: 1 + driveLines },
      { panel: 'nodes', least: 2, wanted: 1 + nodes },
      { panel: 'buckets', least: 2, wanted: 1 + buckets.length },
      { panel: 'capacity', least: 3, wanted: fifth - 1 },
      ...(isActivityLeft ? activity : []),
    ]),
    share(height, right, [
      { panel: 'traffic', least: 4, wanted: 7 },
      { panel: 'clients', least: 2, wanted: fifth },
      ...(isActivityLeft ? [] : activity),
    ]),
  ];
}

/** Distributes spare lines round-robin to the panels that want more, and gives the rest to the graphs. */
function share(height: number, width: number, requests: readonly PaneRequest[]): PanelBox[] {
  const heights = requests.map(({ least }) => least);
  let left = height - heights.reduce((sum, lines) => sum + lines, 0);
  while (left > 0) {
    const wanting = requests.flatMap(({ wanted }, index) => ((heights[index] ?? 0) < wanted ? [index] : []));
    if (wanting.length === 0) break;
    for (const index of wanting.slice(0, left)) heights[index] = (heights[index] ?? 0) + 1;
    left -= Math.min(left, wanting.length);
  }
  const graphs = requests.findIndex(({ panel }) => panel === 'capacity' || panel === 'traffic');
  heights[graphs] = (heights[graphs] ?? 0) + left;
  return requests.map(({ panel }, index) => ({ panel, width, height: heights[index] ?? 0 }));
}

export function panelBoxOf(panel: Panel, state: State): PanelBox {
  return (
    layoutOf(state)
      .flat()
      .find((box) => box.panel === panel) ?? { panel, width: state.columns, height: bodyHeight(state) }
  );
}

export function nextPanel(state: State, step: 1 | -1): Panel {
  const { panel } = state;
  const shown = layoutOf({ ...state, isZoomed: false })
    .flat()
    .map((box) => box.panel);
  return shown[(shown.indexOf(panel) + step + shown.length) % shown.length] ?? panel;
}

/** The first visible line of `count`, so that line `chosen` is among the `height` visible ones. */
export function firstShown(count: number, chosen: number, height: number): number {
  return Math.max(0, Math.min(chosen - Math.floor(height / 2), count - height));
}
