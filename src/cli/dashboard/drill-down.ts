/**
 * The part of the reducer that opens and closes pages (the full-screen details of one drive, node, job, bucket or
 * client) and the dialogs that confirm a change.
 */
import { chosenId } from './lists.js';
import { offersOf, PAGES } from './pages/table.js';
import type { Dialog, State, Step, Subject } from './state.js';

/**
 * Stores the ID of the selected item, so that it is still selected when the page closes. Until the user moves the
 * selection, no ID is stored and the first row counts as selected. That row can become another item whenever the list
 * is sorted again by health or load.
 */
const withPinnedChoice = (state: State, { kind }: Subject): State => ({
  ...state,
  chosen: { ...state.chosen, [kind]: chosenId(kind, state) ?? '' },
});

export function openPage(state: State, page: Subject): Step {
  return {
    state: {
      ...withPinnedChoice(state, page),
      view: 'page',
      page,
      history: { warnings: [] },
      filters: { ...state.filters, history: '' },
    },
    effects: [{ kind: 'history', isOn: true, of: PAGES[page.kind].history(page.id) }],
  };
}

export const closePage = (state: State): Step => ({
  state: { ...state, view: 'panels', page: undefined },
  effects: [{ kind: 'history', isOn: false }],
});

/**
 * Handles a key that starts a change of the selected item, such as taking a drive offline, by opening the dialog for
 * that change. Returns undefined for any other key.
 */
export function onOfferKey(state: State, key: string): Step | undefined {
  const change = offersOf(state).find((offer) => offer.key === key)?.change;
  if (change === undefined) return undefined;
  return {
    state: { ...state, dialog: { stage: 'planning', command: '', sentences: [] } },
    effects: [{ kind: 'plan', change }],
  };
}

/**
 * Handles a key press in a dialog. Only `y` or `Y` confirms, and only in the stage `asking`, when the dialog shows what
 * the change would do. A `y` that was typed before that confirms nothing.
 */
export function onDialogKey(state: State, dialog: Dialog, key: string): Step {
  if (dialog.stage === 'working' || (dialog.stage === 'planning' && key !== 'escape')) return { state, effects: [] };
  if (dialog.stage === 'asking' && (key === 'y' || key === 'Y'))
    return { state: { ...state, dialog: { ...dialog, stage: 'working' } }, effects: [{ kind: 'confirm' }] };
  const notice = dialog.stage === 'ended' ? '' : 'Nothing was changed.';
  return { state: { ...state, dialog: undefined, notice }, effects: [{ kind: 'dismiss' }] };
}
