/** A pure function from the state and a key press or update to the next state and its effects. */
import type { DashboardValue, Folder, SeenRequest } from '../operations/index.js';
import { onBrowserKey, openBrowser, openFolder, withFolder } from './browser.js';
import { closePage, onDialogKey, onOfferKey, openPage } from './drill-down.js';
import { healTarget } from './heal-target.js';
import { bodyHeight, driveIdLines, nextPanel, panelBoxOf } from './layout.js';
import { chosenId, idsOf } from './lists.js';
import { subjectOf } from './pages/table.js';
import { withSample } from './pages/trends.js';
import {
  listOf,
  type Dialog,
  type Effect,
  type HealJob,
  type HistoryUpdate,
  type ListName,
  type State,
  type Step,
} from './state.js';

export type Action =
  | { readonly kind: 'key'; readonly key: string }
  | { readonly kind: 'size'; readonly columns: number; readonly rows: number }
  | { readonly kind: 'value'; readonly value: DashboardValue; readonly nowMs: number }
  | { readonly kind: 'browse'; readonly path: string }
  | { readonly kind: 'folder'; readonly folder: Folder }
  /** Newest first. */
  | { readonly kind: 'trace'; readonly lines: readonly SeenRequest[] }
  | { readonly kind: 'trace-failed'; readonly failure: string }
  | { readonly kind: 'history'; readonly update: HistoryUpdate }
  | { readonly kind: 'dialog'; readonly dialog: Dialog }
  /** The latest progress of a heal that was started from this dashboard. */
  | { readonly kind: 'heal'; readonly job: HealJob };

const TRACE_MAX = 1000;
/** The number of finished heals that are kept for display. Those that started first are dropped. */
const HEALS_MAX = 4;

export function reduce(state: State, action: Action): Step {
  switch (action.kind) {
    case 'key':
      return onKey({ ...state, notice: '' }, action.key);
    case 'size':
      return still({ ...state, columns: action.columns, rows: action.rows });
    case 'value':
      return still({
        ...state,
        value: action.value,
        nowMs: action.nowMs,
        trends: withSample(state.trends, action.value),
      });
    case 'dialog':
      return still({ ...state, dialog: action.dialog });
    case 'browse':
      return openFolder(state, action.path);
    case 'folder':
      return still(withFolder(state, action.folder));
    case 'trace':
      return still({ ...state, trace: [...action.lines, ...state.trace].slice(0, TRACE_MAX), traceFailure: '' });
    case 'trace-failed':
      return still({ ...state, traceFailure: action.failure });
    case 'history':
      return still({ ...state, history: { ...state.history, ...action.update } });
    case 'heal':
      return still({ ...state, heals: withHeal(state.heals, action.job) });
  }
}

const still = (state: State): Step => ({ state, effects: [] });

function withHeal(heals: readonly HealJob[], job: HealJob): HealJob[] {
  const known = heals.findIndex(({ target, startedMs }) => target === job.target && startedMs === job.startedMs);
  const all = known < 0 ? [...heals, job] : heals.map((other, index) => (index === known ? job : other));
  const ended = all.filter(({ end }) => end !== undefined);
  const forgotten = new Set(ended.slice(0, Math.max(0, ended.length - HEALS_MAX)));
  return all.filter((other) => !forgotten.has(other));
}

export function runningHeals({ heals }: Pick<State, 'heals'>): HealJob[] {
  return heals.filter(({ end }) => end === undefined);
}

function onKey(state: State, key: string): Step {
  if (key === 'ctrl-c') return { state, effects: [{ kind: 'quit', isInterrupted: true }] };
  if (state.dialog !== undefined) return onDialogKey(state, state.dialog, key);
  if (state.question !== undefined) return onAnswer(state, key);
  if (state.typing !== undefined) return still(onTyping(state, state.typing, key));
  if (state.view === 'help')
    return key === 'q'
      ? askToQuit(state)
      : still({ ...state, view: state.page ? 'page' : state.folder ? 'browser' : 'panels' });
  const ofBrowser = state.folder && onBrowserKey(state, state.folder, key);
  if (ofBrowser !== undefined) return ofBrowser;
  const ofOffer = onOfferKey(state, key);
  if (ofOffer !== undefined) return ofOffer;
  if (state.page !== undefined && ['o', 't', 'e'].includes(key)) {
    const closed = closePage(state);
    const opened = onKey(closed.state, key);
    return { state: opened.state, effects: [...closed.effects, ...opened.effects] };
  }
  const isOnPanels = state.view === 'panels';
  switch (key) {
    case 'o':
      return isLive(state.view) ? still(state) : openBrowser(state);
    case 'q':
      return askToQuit(state);
    case '?':
      return { state: { ...state, view: 'help' }, effects: closeLiveView(state) };
    case 't':
      return toggleLiveView(state, 'trace');
    case 'e':
      return toggleLiveView(state, 'history');
    case 'h':
      return still(askToHeal(state));
    case '/':
      return still(startTyping(state));
    case 'escape':
      return onEscape(state);
    case 'tab':
    case 'shift-tab':
      return still(isOnPanels ? { ...state, panel: nextPanel(state, key === 'tab' ? 1 : -1) } : state);
    case 'enter':
    case 'z': {
      if (!isOnPanels) return still(state);
      const subject = key === 'enter' ? subjectOf(state) : undefined;
      return subject === undefined ? still({ ...state, isZoomed: !state.isZoomed }) : openPage(state, subject);
    }
    default:
      return still(onMove(state, key));
  }
}

function onAnswer(state: State, key: string): Step {
  const { question } = state;
  const closed = { ...state, question: undefined };
  if (key !== 'y' && key !== 'Y') return still(closed);
  if (question?.kind === 'heal') return { state: closed, effects: [{ kind: 'heal', target: question.target }] };
  return { state: closed, effects: [{ kind: 'quit', isInterrupted: false }] };
}

function askToQuit(state: State): Step {
  if (runningHeals(state).length > 0) return still({ ...state, question: { kind: 'quit' } });
  return { state, effects: [{ kind: 'quit', isInterrupted: false }] };
}

function askToHeal(state: State): State {
  const target = healTarget(state);
  if (target === undefined)
    return { ...state, notice: 'Select a drive, set or bucket first; press tab for the next panel.' };
  const running = runningHeals(state).find(
    (job) => job.target.path === target.path || job.target.path === '' || target.path === '',
  );
  if (running !== undefined)
    return { ...state, notice: `The heal of ${running.target.label} is still running; wait for it to finish.` };
  return { ...state, question: { kind: 'heal', target } };
}

type LiveView = 'trace' | 'history';

const isLive = (view: State['view']): view is LiveView => view === 'trace' || view === 'history';

function toggleLiveView(state: State, view: LiveView): Step {
  if (state.view === view) return { state: { ...state, view: 'panels' }, effects: closeLiveView(state) };
  return {
    state: { ...state, view, trace: [], traceFailure: '', history: { warnings: [] } },
    effects: [...closeLiveView(state), { kind: view, isOn: true }],
  };
}

/** The trace and history views keep requesting data, which loads the server, so stop that when the view closes. */
const closeLiveView = ({ view }: State): Effect[] => (isLive(view) ? [{ kind: view, isOn: false }] : []);

function onEscape(state: State): Step {
  const list = listOf(state);
  if (list !== undefined && state.filters[list] !== '') return still(withFilter(state, list, ''));
  if (isLive(state.view)) return toggleLiveView(state, state.view);
  return state.page === undefined ? still({ ...state, isZoomed: false }) : closePage(state);
}

function startTyping(state: State): State {
  const list = listOf(state);
  return list === undefined
    ? { ...state, notice: 'This panel cannot be filtered; press tab for the next panel.' }
    : { ...state, typing: list };
}

function onTyping(state: State, list: ListName, key: string): State {
  if (key === 'enter' || key === 'tab') return { ...state, typing: undefined };
  if (key === 'escape') return { ...withFilter(state, list, ''), typing: undefined };
  const text = state.filters[list];
  if (key === 'backspace') return withFilter(state, list, [...text].slice(0, -1).join(''));
  return [...key].length === 1 ? withFilter(state, list, text + key) : state;
}

function withFilter(state: State, list: ListName, filter: string): State {
  return { ...state, filters: { ...state.filters, [list]: filter } };
}

/** How each key moves the selection. */
const MOVES: Readonly<Record<string, (page: number) => { readonly lines?: number; readonly cells?: number }>> = {
  down: () => ({ lines: 1 }),
  j: () => ({ lines: 1 }),
  up: () => ({ lines: -1 }),
  k: () => ({ lines: -1 }),
  right: () => ({ cells: 1 }),
  l: () => ({ cells: 1 }),
  w: () => ({ cells: 1 }),
  left: () => ({ cells: -1 }),
  b: () => ({ cells: -1 }),
  g: () => ({ lines: -Infinity }),
  home: () => ({ lines: -Infinity }),
  G: () => ({ lines: Infinity }),
  end: () => ({ lines: Infinity }),
  'ctrl-d': (page) => ({ lines: page }),
  'page-down': (page) => ({ lines: page }),
  'ctrl-u': (page) => ({ lines: -page }),
  'page-up': (page) => ({ lines: -page }),
};

function onMove(state: State, key: string): State {
  const list = listOf(state);
  const move = MOVES[key];
  if (list === undefined || move === undefined) return state;
  const chosen = chosenId(list, state);
  if (chosen === undefined) return state;
  const height =
    list === 'trace' || list === 'history' || list === 'browser' ? bodyHeight(state) : panelBoxOf(list, state).height;
  const { lines = 0, cells = 0 } = move(Math.max(1, Math.floor(height / 2)));
  const byLine = list === 'drives' ? driveIdLines(state) : idsOf(list, state).map((id) => [id]);
  const next = cells === 0 ? movedByLines(byLine, chosen, lines) : movedByCells(byLine.flat(), chosen, cells);
  return { ...state, chosen: { ...state.chosen, [list]: next } };
}

function movedByLines(lines: readonly (readonly string[])[], chosen: string, by: number): string {
  const at = lines.findIndex((ids) => ids.includes(chosen));
  const column = lines[at]?.indexOf(chosen) ?? 0;
  const ids = lines[clamp(at + by, lines.length)] ?? [];
  return ids[Math.min(column, ids.length - 1)] ?? chosen;
}

function movedByCells(ids: readonly string[], chosen: string, by: number): string {
  return ids[clamp(ids.indexOf(chosen) + by, ids.length)] ?? chosen;
}

const clamp = (index: number, count: number): number => Math.max(0, Math.min(index, count - 1));
