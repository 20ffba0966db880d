/**
 * Merges history entries (each node's stored records of what happened) from any number of nodes and drives into the
 * events that users see. Several nodes may record the same problem, job or node shutdown. Such entries become one event
 * only if their `links` connect them: one lists the other's ID, or both list the same ID. Equal times or texts do not.
 */
import { getOrInsert } from '../base/index.js';
import type { Entry } from './entries.js';
import type { DailySample, DeletionEvent, Facts, HistoryEvent } from './events.js';
import { commonFacts } from './sums.js';

/**
 * A load balancer spreads one `rm -r` over all nodes, and each records its part. Deletions by the same user in the same
 * folder therefore become one event if the gap between them is at most this long.
 */
const DELETION_GAP_MS = 5 * 60_000;
const DELETION_SPAN_MS = 3_600_000;
const DAY_MS = 86_400_000;

interface Merged {
  /** Oldest first. */
  readonly events: HistoryEvent[];
  readonly samples: DailySample[];
}

export function mergeEntries(copies: readonly Entry[]): Merged {
  const latest = new Map<string, Entry>();
  for (const entry of copies) if (entry.revision > (latest.get(entry.id)?.revision ?? -1)) latest.set(entry.id, entry);
  const entries = [...latest.values()].sort(byStart);
  const others = entries.filter(({ facts }) => facts.kind !== 'objects' && facts.kind !== 'sample');
  const events = [...linkedGroups(others).map(eventOf), ...deletionEvents(entries)];
  return { events: events.sort(byStart), samples: dailySamples(entries) };
}

const byStart = (a: Pick<Entry, 'id' | 'startMs'>, b: Pick<Entry, 'id' | 'startMs'>): number =>
  a.startMs - b.startMs || (a.id < b.id ? -1 : 1);

type Group = [Entry, ...Entry[]];

/** Groups the entries that belong to one event, by union-find over their IDs and links. */
function linkedGroups(entries: readonly Entry[]): Group[] {
  const parents = new Map<string, string>();
  const rootOf = (id: string): string => {
    let root = id;
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) root = parent;
    if (root !== id) parents.set(id, root);
    return root;
  };
  for (const { id, links = [] } of entries)
    for (const link of links) if (rootOf(id) !== rootOf(link)) parents.set(rootOf(id), rootOf(link));
  const groups = new Map<string, Entry[]>();
  for (const entry of entries) getOrInsert(groups, rootOf(entry.id), () => []).push(entry);
  return [...groups.values()] as Group[];
}

/** Among the entries of one event, the one with the highest rank supplies the event's `facts`. */
function rankOf({ facts }: Entry): number {
  // Prefer what the other nodes saw. A node that is cut off from the cluster knows only that it reaches too few nodes,
  // while the others know which node is gone.
  if (facts.kind === 'problem') return Number(facts.condition !== 'cutOff');
  // Prefer a recorded clean stop. If a node restarts without the drive that holds the entry of its stop, it wrongly
  // records an unclean end as well.
  if (facts.kind === 'node') return Number(facts.action === 'stop');
  return Number(facts.kind === 'job' && facts.state !== 'running');
}

function eventOf(group: Group): HistoryEvent {
  const [first] = group;
  const best = group.reduce((a, b) => (rankOf(b) > rankOf(a) ? b : a));
  return {
    ...(best.facts as Facts),
    id: first.id,
    startMs: best.facts.kind === 'node' ? best.startMs : first.startMs,
    ...endOf(group),
    count: Math.max(...group.map(({ count }) => count)),
    ...(group.some(({ sum }) => sum !== undefined) && { isSummed: true }),
  };
}

/**
 * The end of an event that several nodes have recorded. One entry with an end suffices, because a node that has died
 * meanwhile never ends its own. An observed end is preferred to one that was only noticed at a restart.
 */
function endOf(group: Group): Pick<HistoryEvent, 'endMs' | 'isEndUnobserved'> {
  const ends = (isUnobserved: boolean): number[] =>
    group.flatMap(({ endMs, isEndUnobserved = false }) => (isEndUnobserved === isUnobserved ? (endMs ?? []) : []));
  if (ends(false).length > 0) return { endMs: Math.max(...ends(false)) };
  return ends(true).length > 0 ? { endMs: Math.min(...ends(true)), isEndUnobserved: true } : {};
}

function deletionEvents(entries: readonly Entry[]): DeletionEvent[] {
  const series = new Map<string, DeletionEvent[]>();
  for (const { id, facts, folders = [], startMs, endMs = startMs, sum } of entries) {
    if (facts.kind !== 'objects') continue;
    for (const { folder, key, count, markers } of folders) {
      const { user, service, accessKey, address, bucket } = facts;
      const events = getOrInsert(series, JSON.stringify([user, service, accessKey, address, bucket, folder]), () => []);
      const summed = sum !== undefined && { isSummed: true as const };
      const event = {
        ...facts,
        ...summed,
        id: `${id}/${folder}`,
        prefix: key ?? folder,
        startMs,
        endMs,
        count,
        markers,
      };
      const last = events.at(-1);
      const lastEndMs = last?.endMs ?? -Infinity;
      if (last === undefined || startMs > Math.min(lastEndMs + DELETION_GAP_MS, last.startMs + DELETION_SPAN_MS))
        events.push(event);
      else
        events[events.length - 1] = {
          ...commonFacts(last, event),
          id: last.id,
          prefix: last.prefix === event.prefix ? last.prefix : folder,
          startMs: last.startMs,
          endMs: Math.max(lastEndMs, endMs),
          count: last.count + count,
          markers: last.markers + markers,
        };
    }
  }
  return [...series.values()].flat();
}

/**
 * One sample of used space for each day, although every node stores its own. A sample that lists buckets is preferred;
 * one that was taken before the scanner's first count lists none.
 */
function dailySamples(entries: readonly Entry[]): DailySample[] {
  const byDay = new Map<number, DailySample>();
  for (const { facts } of entries) {
    if (facts.kind !== 'sample') continue;
    const { timeMs, pools, buckets } = facts;
    const day = Math.floor(timeMs / DAY_MS);
    if ((byDay.get(day)?.buckets.length ?? 0) === 0) byDay.set(day, { timeMs, pools, buckets });
  }
  return [...byDay.values()];
}
