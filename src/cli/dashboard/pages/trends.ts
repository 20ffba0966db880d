/**
 * Records the figures of every item (drive, node, job, bucket or client) at each poll, so that the item's page, its
 * full-screen view, has graphs as soon as it opens. A figure is a number to graph, such as a request rate.
 */
import type { DashboardValue } from '../../operations/index.js';
import type { PageKind, Subject, Trends } from '../state.js';
import { PAGES } from './table.js';

const SAMPLES_MAX = 150;

const keyOf = ({ kind, id }: Subject): string => `${kind} ${id}`;

/** A failed poll is a gap in every graph. An item is forgotten once all its samples are gaps. */
export function withSample(trends: Trends, value: DashboardValue): Trends {
  const samples = new Map(
    (value.failure === '' ? (Object.keys(PAGES) as PageKind[]) : []).flatMap((kind) =>
      [...PAGES[kind].sample(value)].map(([id, figures]) => [keyOf({ kind, id }), figures] as const),
    ),
  );
  const next = new Map<string, number[][]>();
  for (const key of new Set([...trends.keys(), ...samples.keys()])) {
    const [before, now] = [trends.get(key), samples.get(key)];
    const series = (before ?? now ?? []).map((_, figure) =>
      (before?.[figure] ?? []).slice(1 - SAMPLES_MAX).concat(now?.[figure] ?? NaN),
    );
    if (series.some((values) => !values.every(Number.isNaN))) next.set(key, series);
  }
  return next;
}

/** Oldest first; undefined for a gap. */
export const trendOf = (trends: Trends, subject: Subject, figure: number): (number | undefined)[] =>
  (trends.get(keyOf(subject))?.[figure] ?? []).map((value) => (Number.isNaN(value) ? undefined : value));
