/** The dashboard's lists: their filtered items and selection. */
import { byUrgency } from '../../shared/health/status/problem.js';
import type { JobSummary } from '../../shared/client/index.js';
import type {
  BucketSize,
  ClientLoad,
  DriveView,
  FolderEntry,
  NodeView,
  SeenRequest,
  SetView,
} from '../operations/index.js';
import type { EventRow } from '../views/index.js';
import type { ListName, State } from './state.js';

export interface DriveGroup {
  readonly id: string;
  /** The set's short label, such as `3`, or `2.3` for set 3 of pool 2 if there are several pools. */
  readonly label: string;
  /** The erasure set; undefined for the group of drives that belong to no set (`strays`). */
  readonly set: SetView | undefined;
  readonly drives: readonly DriveItem[];
}

export interface DriveItem {
  readonly id: string;
  readonly drive: DriveView;
}

/** True if the text contains all words of the filter, ignoring case. */
export function matches(text: string, filter: string): boolean {
  const lower = text.toLowerCase();
  return filter
    .toLowerCase()
    .split(' ')
    .every((word) => lower.includes(word));
}

/**
 * The drives that match the filter, grouped by erasure set. The least healthy sets are first, so that they are visible
 * without scrolling.
 */
export function driveGroups({ value, filters }: Pick<State, 'value' | 'filters'>): DriveGroup[] {
  const { sets = [], strays = [] } = value.cluster ?? {};
  const hasPools = sets.some(({ pool }) => pool > 0);
  const groups: DriveGroup[] = [...sets].sort(byUrgency).map((set) => ({
    id: `set ${set.pool} ${set.set}`,
    label: `${hasPools ? `${set.pool + 1}.` : ''}${set.set + 1}`,
    set,
    drives: set.drives.map((drive) => ({ id: `drive ${set.pool} ${set.set} ${drive.slot}`, drive })),
  }));
  if (strays.length > 0)
    groups.push({
      id: 'strays',
      label: '-',
      set: undefined,
      drives: strays.map((drive) => ({ id: `stray ${drive.endpoint}`, drive })),
    });
  if (filters.drives === '') return groups;
  return groups
    .map((group) => ({
      ...group,
      drives: group.drives.filter(({ drive }) => matches(driveWords(drive), filters.drives)),
    }))
    .filter(({ drives }) => drives.length > 0);
}

const driveWords = ({ endpoint, state, pool, set, remark }: DriveView): string =>
  `${endpoint} ${state} pool ${pool + 1} set ${set + 1} ${remark}`;

/** Nodes with a problem are first. */
export function nodeItems({ value, filters }: Pick<State, 'value' | 'filters'>): readonly NodeView[] {
  const isWell = ({ state, reason, cordon }: NodeView): number =>
    Number(state === 'online' && reason === '' && cordon === undefined);
  return (value.cluster?.nodes ?? [])
    .filter(({ endpoint, state, version, reason }) =>
      matches(`${endpoint} ${state} ${version} ${reason}`, filters.nodes),
    )
    .sort((a, b) => isWell(a) - isWell(b));
}

export function bucketItems({ value, filters }: Pick<State, 'value' | 'filters'>): readonly BucketSize[] {
  return value.buckets.filter(({ name }) => matches(name, filters.buckets));
}

export function jobItems({ value: { jobs = [] }, filters }: State): readonly JobSummary[] {
  return jobs.filter(({ id, state, description }) => matches(`${id} ${state} ${description}`, filters.jobs));
}

export const clientId = ({ user, address }: ClientLoad): string => JSON.stringify([user, address]);

export function clientItems({ value: { clients = [] }, filters }: State): readonly ClientLoad[] {
  return clients.filter(({ user, address }) => matches(`${user || 'anonymous'} ${address}`, filters.clients));
}

export function folderItems({ folder, filters }: State): readonly FolderEntry[] {
  if (folder === undefined || filters.browser === '') return folder?.entries ?? [];
  return folder.entries.filter(({ path }) => matches(path.slice(folder.path.length), filters.browser));
}

export function chosenEntry(state: State): FolderEntry | undefined {
  const items = folderItems(state);
  return items.find(({ path }) => path === state.chosen.browser) ?? items[0];
}

export interface RequestItem {
  readonly id: string;
  readonly request: SeenRequest;
  readonly isSlow: boolean;
}

/** Errors and slow requests, newest first; a request that is both appears once. */
export function requestItems({ value, filters }: Pick<State, 'value' | 'filters'>): RequestItem[] {
  const slow = new Set(value.slow.map(requestId));
  const errors = new Set(value.errors.map(requestId));
  return [...value.errors, ...value.slow.filter((request) => !errors.has(requestId(request)))]
    .filter((request) => matches(requestWords(request), filters.requests))
    .map((request) => ({ id: requestId(request), request, isSlow: slow.has(requestId(request)) }))
    .sort((a, b) => b.request.atMs - a.request.atMs);
}

/** Newest first. */
export function traceItems({ trace, filters }: Pick<State, 'trace' | 'filters'>): RequestItem[] {
  return trace
    .filter((request) => matches(requestWords(request), filters.trace))
    .map((request) => ({ id: requestId(request), request, isSlow: false }));
}

/** Newest first. */
export function historyItems({ history: { rows = [] }, filters }: State): readonly EventRow[] {
  return rows.filter(({ time, kind, text }) => matches(`${time} ${kind} ${text}`, filters.history));
}

const requestId = ({ atMs, api, path, durationMs, client, node }: SeenRequest): string =>
  [atMs, api, path, durationMs, client, node].join(' ');
const requestWords = ({ api, path, status, client, node, error }: SeenRequest): string =>
  `${api} ${path} ${status} ${client} ${node} ${error}`;

/**
 * The IDs of the items of a list, in display order. In the list of drives, the ID of each erasure set is followed by
 * the IDs of its drives.
 */
export function idsOf(list: ListName, state: State): string[] {
  switch (list) {
    case 'drives':
      return driveGroups(state).flatMap(({ id, drives }) => [id, ...drives.map((item) => item.id)]);
    case 'nodes':
      return nodeItems(state).map(({ endpoint }) => endpoint);
    case 'buckets':
      return bucketItems(state).map(({ name }) => name);
    case 'jobs':
      return jobItems(state).map(({ id }) => id);
    case 'clients':
      return clientItems(state).map(clientId);
    case 'requests':
      return requestItems(state).map(({ id }) => id);
    case 'browser':
      return folderItems(state).map(({ path }) => path);
    case 'history':
      return historyItems(state).map(({ id }) => id);
    case 'trace':
      return traceItems(state).map(({ id }) => id);
  }
}

/**
 * The ID of the selected item. If the stored ID is not in the list, the first item counts as selected. Undefined if the
 * list is empty.
 */
export function chosenId(list: ListName, state: State): string | undefined {
  const ids = idsOf(list, state);
  const chosen = state.chosen[list];
  return ids.includes(chosen) ? chosen : ids[0];
}
