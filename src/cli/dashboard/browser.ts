/**
 * The part of the dashboard's reducer for its object browser: opening folders (buckets and prefixes) and sorting their
 * entries.
 */
import type { Folder, FolderEntry } from '../operations/index.js';
import { chosenEntry, chosenId } from './lists.js';
import type { Order, State, Step } from './state.js';

/** @param chosen the path of the entry to select */
export function openFolder(state: State, path: string, chosen = '', isRecount = false): Step {
  const folder: Folder = { path, entries: [], total: undefined, status: 'listing', isTruncated: false, failure: '' };
  return {
    state: {
      ...state,
      view: 'browser',
      folder,
      chosen: { ...state.chosen, browser: chosen },
      filters: { ...state.filters, browser: '' },
    },
    effects: [{ kind: 'browse', path, isRecount }],
  };
}

/** Opens the selected bucket, or else the list of buckets. */
export function openBrowser(state: State): Step {
  const bucket = state.panel === 'buckets' ? chosenId('buckets', state) : undefined;
  return openFolder(state, bucket === undefined ? '' : `${bucket}/`);
}

const RANKS: Readonly<Record<Order, (entry: FolderEntry) => number>> = {
  size: ({ tally }) => tally?.bytes ?? -1,
  objects: ({ tally }) => tally?.objects ?? -1,
  name: () => 0,
};
const NEXT_ORDER: Readonly<Record<Order, Order>> = { size: 'objects', objects: 'name', name: 'size' };

export function withFolder(state: State, folder: Folder): State {
  if (folder.path !== state.folder?.path) return state;
  const rank = RANKS[state.order];
  const entries = folder.entries.toSorted((a, b) => rank(b) - rank(a) || (a.path < b.path ? -1 : 1));
  return { ...state, folder: { ...folder, entries } };
}

/**
 * Handles a key press in the object browser. Returns undefined for keys that work as in every other list, such as up
 * and down; the main reducer handles those.
 */
export function onBrowserKey(state: State, folder: Folder, key: string): Step | undefined {
  const unchanged: Step = { state, effects: [] };
  switch (key) {
    case 'enter':
    case 'right':
    case 'l': {
      const entry = chosenEntry(state);
      return entry === undefined || entry.object !== undefined ? unchanged : openFolder(state, entry.path);
    }
    case 'backspace':
    case 'left':
    case 'h':
      return folder.path === '' ? unchanged : openFolder(state, folder.path.replace(/[^/]*\/$/, ''), folder.path);
    case 'r':
      return openFolder(state, folder.path, state.chosen.browser, true);
    case 's':
      return { state: withFolder({ ...state, order: NEXT_ORDER[state.order] }, folder), effects: [] };
    case 'escape':
    case 'o':
      if (key === 'escape' && state.filters.browser !== '') return undefined;
      if (state.adminFailure !== '') return unchanged;
      return { state: { ...state, view: 'panels', folder: undefined }, effects: [{ kind: 'close-browser' }] };
    case 'e':
    case 't':
    case 'tab':
    case 'shift-tab':
      return unchanged;
    default:
      return undefined;
  }
}
