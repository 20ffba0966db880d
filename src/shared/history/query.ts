/**
 * Answers a query of the cluster's history. Each node stores its own entries, and several entries can make up one
 * event. So each node first selects the entries that may be needed (`selectEntries`). The reader then merges the
 * entries of all nodes into events, and filters those (`respond`).
 */
import type { Entry } from './entries.js';
import { EVENTS_MAX, type Facts, type HistoryQuery, type HistoryResponse, type RecentHistory } from './events.js';
import { mergeEntries } from './merge.js';

const DAY_MS = 86_400_000;

type Timed = Pick<Entry, 'startMs' | 'endMs'>;

function matches(facts: Facts, { startMs, endMs }: Timed, query: HistoryQuery): boolean {
  const { sinceMs = -Infinity, untilMs = Infinity, kinds, user } = query;
  const isLasting = facts.kind === 'problem' || (facts.kind === 'job' && facts.state === 'running');
  if (startMs > untilMs || (endMs ?? (isLasting ? Infinity : startMs)) < sinceMs) return false;
  if (kinds?.includes(facts.kind) === false) return false;
  if (user !== undefined && !usersOf(facts).includes(user)) return false;
  return (['bucket', 'node', 'drive', 'job'] as const).every(
    (key) => query[key] === undefined || query[key] === facts[key],
  );
}

function usersOf(facts: Facts): (string | undefined)[] {
  if (facts.kind === 'objects') return [facts.user, facts.accessKey];
  if (facts.kind !== 'admin') return [facts.user];
  const { user, accessKey, members = '' } = facts.details;
  return [facts.user, facts.accessKey, user, accessKey, ...members.split(',')];
}

/**
 * True if the entry can be filtered before the merge. False if other entries may belong to the same event, such as a
 * node outage that several nodes have recorded. Filtering those by time or subject could drop the entry that has the
 * event's beginning or end.
 */
function standsAlone({ facts }: Entry): boolean {
  return facts.kind === 'admin' || facts.kind === 'objects' || (facts.kind === 'problem' && facts.drive !== undefined);
}

/**
 * The entries that a response may need. Entries for which `standsAlone` is true are left out if they do not match the
 * query, or began before `cutoffMs`. The others are filtered only by kind.
 */
export function selectEntries(entries: readonly Entry[], query: HistoryQuery, cutoffMs: number): Entry[] {
  return entries.filter((entry) => {
    const { facts } = entry;
    if (facts.kind === 'sample') return true;
    if (!standsAlone(entry)) return query.kinds?.includes(facts.kind) !== false;
    return entry.startMs >= cutoffMs && matches(facts, entry, query);
  });
}

/**
 * The start times of the matching entries for which `standsAlone` is true. The reader first collects these from all
 * nodes, which is much less data than the entries, and passes them to `cutoffOf`.
 */
export function startTimes(entries: readonly Entry[], query: HistoryQuery): number[] {
  return selectEntries(entries, query, -Infinity)
    .filter(standsAlone)
    .map(({ startMs }) => startMs);
}

/**
 * The start time of the oldest entry that fits in a response, which holds the newest `EVENTS_MAX`; undefined if all
 * fit.
 */
export function cutoffOf(times: readonly number[]): number | undefined {
  return times.length > EVENTS_MAX ? Float64Array.from(times).sort().at(-EVENTS_MAX) : undefined;
}

export function respond(
  entries: readonly Entry[],
  query: HistoryQuery,
  cutoffMs: number | undefined,
): Pick<HistoryResponse, 'events' | 'samples' | 'isTruncated'> {
  const { events, samples } = mergeEntries(entries);
  const matching = events.filter((event) => event.startMs >= (cutoffMs ?? -Infinity) && matches(event, event, query));
  const isTruncated = cutoffMs !== undefined || matching.length > EVENTS_MAX;
  return { events: matching.slice(-EVENTS_MAX), samples, isTruncated };
}

export function recentHistory(entries: readonly Entry[], nowMs: number): RecentHistory {
  const { events, samples } = respond(entries, { sinceMs: nowMs - DAY_MS }, undefined);
  return {
    problems: events.filter((event) => event.kind === 'problem'),
    samples: samples.filter(({ timeMs }) => timeMs >= nowMs - 30 * DAY_MS),
    nowMs,
  };
}
