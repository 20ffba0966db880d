/**
 * A page is the dashboard's full-screen view of one item: a drive, node, job, bucket or client. It shows the item's
 * facts (labelled values), graphs of its figures (numbers that are sampled at each poll), its event history, and offers
 * (changes that the user can start with a key press). Each kind of item has a file that fills in `PageParts`.
 */
import type { HistoryQuery } from '../../../shared/history/index.js';
import type { DashboardValue } from '../../operations/index.js';
import type { Fact } from '../../views/index.js';
import type { Curve } from '../curves.js';
import type { Change } from '../state.js';

export interface Offer {
  readonly key: string;
  readonly label: string;
  readonly change: Change;
}

type FigureLooks = Omit<Curve, 'values'>;

interface PageParts<Item> {
  readonly items: (value: DashboardValue) => readonly Item[];
  /** The ID of a drive or node must be its endpoint, because its page finds its problems by that name. */
  readonly idOf: (item: Item) => string;
  readonly title: (id: string) => string;
  /** The text that is shown instead of the facts if the last poll did not list the item. */
  readonly whenMissing: string;
  readonly facts: (item: Item) => Fact[];
  readonly figures: readonly (FigureLooks & { readonly of: (item: Item) => number | undefined })[];
  readonly history: (id: string) => HistoryQuery;
  /** The command line that reports on the same item. */
  readonly command: (id: string, alias: string) => string;
  readonly offers?: (item: Item) => Offer[];
}

/** Like `PageParts`, but its functions take an item's ID, so that callers do not depend on the type of the item. */
export interface Page extends Pick<PageParts<never>, 'title' | 'whenMissing' | 'history' | 'command'> {
  readonly figures: readonly FigureLooks[];
  /** The current figures of each item, in the order of `figures`. */
  readonly sample: (value: DashboardValue) => Map<string, (number | undefined)[]>;
  readonly facts: (value: DashboardValue, id: string) => Fact[] | undefined;
  readonly offers: (value: DashboardValue, id: string) => Offer[];
}

/** Figures are recorded for at most this many items of a kind. This bounds memory use if there are many buckets. */
const SAMPLED_MAX = 2048;

export function pageOf<Item>({ items, idOf, facts, offers, ...parts }: PageParts<Item>): Page {
  const find = (value: DashboardValue, id: string): Item | undefined => items(value).find((item) => idOf(item) === id);
  return {
    ...parts,
    sample: (value) =>
      new Map(
        items(value)
          .slice(0, SAMPLED_MAX)
          .map((item) => [idOf(item), parts.figures.map(({ of }) => of(item))]),
      ),
    facts: (value, id) => {
      const item = find(value, id);
      return item === undefined ? undefined : facts(item);
    },
    offers: (value, id) => {
      const item = find(value, id);
      return item === undefined ? [] : (offers?.(item) ?? []);
    },
  };
}

export const PERCENT = { show: (value: number): string => `${Math.floor(value)}%`, top: 100 } as const;
