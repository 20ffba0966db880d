/**
 * The part of the reducer that opens and closes pages (the full-screen details of one drive, node, job, bucket or
 * client) and the dialogs that confirm a change.
 */
import { chosenId } from './lists.js';
import { offersOf, PAGES } from './pages/table.js';
import type { Dialog, State, Step, Subject } from './state.js';

/**
 * Stores the ID of the selected item. Until the user moves it, the selection is simply the first row, which becomes
 * another item when the list is sorted again by health or load.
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

/** Undefined unless the key starts a change of the selected item. */
export function onOfferKey(state: State, key: string): Step | undefined {
  const change = offersOf(state).find((offer) => offer.key === key)?.change;
  if (change === undefined) return undefined;
  return {
    state: { ...state, dialog: { stage: 'planning', command: '', sentences: [] } },
    effects: [{ kind: 'plan', change }],
  };
}

/** Only `y` confirms, and only while the plan is shown, so a `y` that was typed ahead confirms nothing. */
export function onDialogKey(state: State, dialog: Dialog, key: string): Step {
  if (dialog.stage === 'working' || (dialog.stage === 'planning' && key !== 'escape')) return { state, effects: [] };
  if (dialog.stage === 'asking' && (key === 'y' || key === 'Y'))
    return { state: { ...state, dialog: { ...dialog, stage: 'working' } }, effects: [{ kind: 'confirm' }] };
  const notice = dialog.stage === 'ended' ? '' : 'Nothing was changed.';
  return { state: { ...state, dialog: undefined, notice }, effects: [{ kind: 'dismiss' }] };
}
