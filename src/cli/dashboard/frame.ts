/** Renders the dashboard's state as a frame: the lines of the whole screen, which the Ink components display. */
import { phraseText } from '../../shared/health/status/phrases.js';
import { problemsOf } from '../../shared/health/status/problems.js';
import { summaryOf } from '../../shared/health/status/summary.js';
import {
  drivesSentence,
  formatRoughDuration,
  HEALTH_TONES,
  replicationSentence,
  usageSentence,
} from '../views/index.js';
import { helpLines } from './help.js';
import { bodyHeight, COLUMNS_MIN, isTooSmall, layoutOf, ROWS_MIN, type PanelBox } from './layout.js';
import { fit, line, lineWidth, span, spread, type Line } from './line.js';
import { pageSections } from './pages/sections.js';
import { offersOf, PAGES, subjectOf } from './pages/table.js';
import { browserPanel, entryDetail } from './panels/browser.js';
import { bucketDetail, bucketsPanel } from './panels/buckets.js';
import { capacityPanel } from './panels/capacity.js';
import { clientsPanel } from './panels/clients.js';
import { DIALOG_KEYS, dialogPanel } from './panels/dialog.js';
import { driveDetail, drivesPanel } from './panels/drives.js';
import { healingPanel } from './panels/healing.js';
import { historyPanel } from './panels/history.js';
import { jobsPanel } from './panels/jobs.js';
import { nodeDetail, nodesPanel } from './panels/nodes.js';
import type { PanelContent } from './panels/panel.js';
import { problemsPanel } from './panels/problems.js';
import { clock, requestDetail, requestsPanel, tracePanel } from './panels/requests.js';
import { trafficPanel } from './panels/traffic.js';
import { runningHeals } from './reducer.js';
import { listOf, type Panel, type State } from './state.js';

/** A rectangle of the screen. It has exactly `height` lines, each exactly `width` columns wide. */
export interface Pane {
  readonly key: string;
  readonly width: number;
  readonly height: number;
  readonly lines: readonly Line[];
}

export interface Frame {
  readonly header: Pane;
  /** The pane between the header and `columns`. It is as wide as the screen. */
  readonly top: Pane;
  readonly columns: readonly (readonly Pane[])[];
  readonly footer: Pane;
}

const CONTENTS: Readonly<Record<Panel, (state: State, box: PanelBox) => PanelContent>> = {
  problems: problemsPanel,
  drives: drivesPanel,
  nodes: nodesPanel,
  buckets: bucketsPanel,
  capacity: capacityPanel,
  clients: clientsPanel,
  traffic: trafficPanel,
  healing: healingPanel,
  jobs: jobsPanel,
  requests: requestsPanel,
};

export function frameOf(state: State): Frame {
  const { columns: width } = state;
  if (isTooSmall(state)) return tooSmall(state);
  return {
    header: pane('header', width, 2, headerLines(state)),
    ...bodyOf(state),
    footer: pane('footer', width, 2, footerLines(state)),
  };
}

function pane(key: string, width: number, height: number, lines: readonly Line[]): Pane {
  return { key, width, height, lines: Array.from({ length: height }, (_, index) => fit(lines[index] ?? [], width)) };
}

function tooSmall({ columns, rows }: State): Frame {
  const words = line(
    `${columns}x${rows} is too small: ${COLUMNS_MIN}x${ROWS_MIN} is required, 80x24 is recommended.`,
    'bad',
  );
  return {
    header: pane('header', columns, rows, [words]),
    top: pane('top', columns, 0, []),
    columns: [],
    footer: pane('footer', columns, 0, []),
  };
}

function bodyOf(state: State): Pick<Frame, 'top' | 'columns'> {
  const whole = { width: state.columns, height: bodyHeight(state) };
  const alone = (key: string, content: PanelContent) => ({ top: titled(key, whole, content, true), columns: [] });
  if (state.dialog !== undefined) return alone('dialog', dialogPanel(state.dialog, whole.width));
  if (state.view === 'help') return alone('help', { title: 'Help', lines: helpLines() });
  if (state.view === 'trace') return alone('trace', tracePanel(state, whole));
  if (state.view === 'history') return alone('history', historyPanel(state, whole));
  if (state.page !== undefined) {
    const lines = pageSections(state, state.page, whole.width, whole.height).flatMap(({ title, lines: own }, index) => [
      titleLine(title, whole.width, index === 0),
      ...own,
    ]);
    return { top: pane('page', whole.width, whole.height, lines), columns: [] };
  }
  if (state.folder !== undefined) return alone('browser', browserPanel(state, state.folder, whole));
  const { top, columns } = layoutOf(state);
  const paneOf = (box: PanelBox): Pane =>
    titled(box.panel, box, CONTENTS[box.panel](state, box), box.panel === state.panel);
  return { top: paneOf(top), columns: columns.map((column) => column.map(paneOf)) };
}

/**
 * A pane whose first line is its title, set in a horizontal rule. Panels have no borders, so this rule separates them.
 * The title of the active panel starts with `▶`.
 */
function titled(
  key: string,
  { width, height }: Pick<PanelBox, 'width' | 'height'>,
  { title, lines }: PanelContent,
  isActive: boolean,
): Pane {
  return pane(key, width, height, [titleLine(title, width, isActive), ...lines]);
}

function titleLine(title: string, width: number, isActive: boolean): Line {
  const words = span(`${isActive ? '▶' : '─'} ${title} `, isActive ? 'accent' : 'strong');
  return [words, span('─'.repeat(Math.max(0, width - lineWidth([words]))), isActive ? 'accent' : 'dim')];
}

function headerLines(state: State): Line[] {
  const { alias, columns, value } = state;
  const { cluster, failure, atMs } = value;
  const name = span(` mts ${alias} ${state.node === undefined ? '' : `via ${state.node} `}`, 'chosen');
  if (state.adminFailure !== '')
    return [
      [name, span(' Buckets and objects')],
      line(`No cluster status: ${shortFailure(state.adminFailure)}`, 'dim'),
    ];
  const time = [span(clock(atMs), 'dim')];
  const lost = span(` SERVER LOST ${formatRoughDuration(state.nowMs - atMs)} ago `, 'bad');
  if (cluster === undefined)
    return [
      spread([name], time, columns),
      failure === '' ? line('Waiting for the server to respond.') : line(`${shortFailure(failure)}. Retrying.`, 'bad'),
    ];
  if (failure !== '')
    return [
      spread([name, span(' UNKNOWN', 'bad'), lost], time, columns),
      line(`${shortFailure(failure)}. Retrying; data is from ${clock(atMs)}.`, 'bad'),
    ];
  const { level, service, tolerance } = summaryOf(cluster, problemsOf(cluster, '').length > 0);
  const isScanned = value.buckets.every(({ bytes }) => bytes !== undefined);
  const usage = usageSentence(isScanned || cluster.objects ? cluster : { ...cluster, objects: undefined });
  const status = span(` ${level.toUpperCase()} `, HEALTH_TONES[level]);
  const [words, drives] = [span(` ${phraseText(service)}`), span(` ${drivesSentence(cluster)}`)];
  const fits = (spans: Line): boolean => lineWidth(spans) <= columns;
  const isWide = fits([name, status, words, drives, span(' '), ...time]);
  const first = [name, status, ...(isWide ? [words] : []), drives];
  // `service` says whether reads and writes work. It goes on the first line if it fits, or else on the second, or else
  // it is omitted. An outage is visible even then, because `tolerance`, which normally says how many more drives can
  // fail, then says what is wrong, such as how many drives must return.
  const long = [span(`${phraseText(service)} ${phraseText(tolerance)}`)];
  let second: Line = !isWide && fits(long) ? long : [span(phraseText(tolerance))];
  for (const text of [replicationSentence(cluster), usage])
    if (text !== '' && fits([...second, span(`  ${text}`)])) second = [...second, span(`  ${text}`, 'dim')];
  return [fits([...first, span(' '), ...time]) ? spread(first, time, columns) : first, second];
}

/** Shortens `Get "http://host:9000/minio/...": connection refused` to the origin and the reason. */
function shortFailure(failure: string): string {
  return failure.replace(/^\w+ "(\w+:\/\/[^/"]+)[^"]*": /, '$1: ');
}

function footerLines(state: State): Line[] {
  const { question, typing, notice, dialog } = state;
  if (dialog !== undefined) return [[], line(DIALOG_KEYS[dialog.stage], 'strong')];
  if (question?.kind === 'heal')
    return [
      line(
        `Heal ${question.target.label} of ${state.alias}? This checks every object and rebuilds missing data.`,
        'warn',
      ),
      line('y heal   any other key: cancel', 'strong'),
    ];
  if (question?.kind === 'quit')
    return [
      line(`Quitting the dashboard stops the heal of ${runningHeals(state)[0]?.target.label ?? ''}. Quit?`, 'warn'),
      line('y quit   any other key: cancel', 'strong'),
    ];
  if (typing !== undefined)
    return [
      [span('Filter: ', 'strong'), span(state.filters[typing]), span('_', 'chosen')],
      line('enter apply   esc clear filter', 'dim'),
    ];
  const offers = offersOf(state)
    .map(({ key, label }) => `${key} ${label}  `)
    .join('');
  const enter = subjectOf(state) === undefined ? 'enter zoom' : 'enter open';
  const words = {
    panels: `tab panel  ${enter}  ${offers}o objects  e events  ${offers === '' ? 'h heal  t trace  ' : ''}? help  q quit`,
    page: `esc back  ${offers}arrows scroll  / filter  ? help  q quit`,
    browser: `enter open  left parent  s sort  r recount  / filter  ${state.adminFailure === '' ? 'o back  ' : ''}? help  q quit`,
    trace: 't back  / filter  arrows select  ? help  q quit',
    history: 'e back  / filter  arrows scroll  ? help  q quit',
    help: 'any key: back  q quit',
  }[state.view];
  return [notice === '' ? line(detailOf(state)) : line(notice, 'warn'), line(words, 'dim')];
}

/**
 * The text for the footer: the full details of the selected item, because a list row has space for only some of them.
 * If a page (the full-screen view of one item) is open, it is the corresponding `mts` command instead.
 */
function detailOf(state: State): string {
  if (state.page !== undefined) return `$ ${PAGES[state.page.kind].command(state.page.id, state.alias)}`;
  const list = state.view === 'help' ? undefined : listOf(state);
  switch (list) {
    case 'drives':
      return driveDetail(state);
    case 'browser':
      return entryDetail(state);
    case 'nodes':
      return nodeDetail(state);
    case 'buckets':
      return bucketDetail(state);
    case 'requests':
    case 'trace':
      return requestDetail(state, list);
    default:
      return '';
  }
}
