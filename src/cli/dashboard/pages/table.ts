/** The page (full-screen view) of each kind of item, and the item that a key press currently applies to. */
import { chosenId, driveGroups } from '../lists.js';
import { listOf, type PageKind, type State, type Subject } from '../state.js';
import { bucketPage } from './bucket.js';
import { clientPage } from './client.js';
import { drivePage } from './drive.js';
import { jobPage } from './job.js';
import { nodePage } from './node.js';
import type { Offer, Page } from './page.js';

export const PAGES: Readonly<Record<PageKind, Page>> = {
  drives: drivePage,
  nodes: nodePage,
  jobs: jobPage,
  buckets: bucketPage,
  clients: clientPage,
};

/** The item of the open page, or else the selected item if it has a page. */
export function subjectOf(state: State): Subject | undefined {
  if (state.page !== undefined) return state.page;
  const list = listOf(state);
  if (list === undefined || !Object.hasOwn(PAGES, list)) return undefined;
  const chosen = chosenId(list, state);
  const id =
    list === 'drives'
      ? driveGroups(state)
          .flatMap(({ drives }) => drives)
          .find((item) => item.id === chosen)?.drive.endpoint
      : chosen;
  // An erasure set has no page, and neither has a slot without a drive.
  return id === undefined || id === '' ? undefined : { kind: list as PageKind, id };
}

export function offersOf(state: State): Offer[] {
  const subject = subjectOf(state);
  return subject === undefined ? [] : PAGES[subject.kind].offers(state.value, subject.id);
}
