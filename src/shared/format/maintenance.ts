/**
 * `.minio.sys/mts/maintenance.json`: the drives and nodes that an operator has taken out of service. Every drive in use
 * has a full copy as a plain file, not an erasure-coded object, because the state must be readable and changeable
 * without a quorum. Of two copies, the one with the higher `generation` is newer.
 */
import { storedDocument } from '../encoding/index.js';

/** Relative to `.minio.sys`. */
export const MAINTENANCE_PATH = 'mts/maintenance.json';

export interface MaintenanceSubject {
  readonly kind: 'drive' | 'node';
  /** A drive's path or URL as in the server's arguments, or a node's `host:port`. */
  readonly name: string;
}

export interface MaintenanceEntry extends MaintenanceSubject {
  /** The `generation` of the `MaintenanceState` in which this entry was added. */
  readonly generation: number;
  readonly by: string;
  readonly sinceMs: number;
  /** Of a node: when its maintenance is expected to end. */
  readonly untilMs?: number | undefined;
}

export interface MaintenanceState {
  readonly deploymentId: string;
  /** Increases, under a lock, when something is taken out of service. */
  readonly generation: number;
  readonly entries: readonly MaintenanceEntry[];
  /**
   * For each drive or node that was returned to service: the generation of its last entry. A merge drops its entries up
   * to that generation. Adding to this list needs no lock.
   */
  readonly ended: readonly (MaintenanceSubject & { readonly generation: number })[];
}

export const noMaintenance = (deploymentId: string): MaintenanceState => ({
  deploymentId,
  generation: 0,
  entries: [],
  ended: [],
});

export const isSameSubject = (a: MaintenanceSubject, b: MaintenanceSubject): boolean =>
  a.kind === b.kind && a.name === b.name;

/**
 * Combines two copies of one deployment's state, with the same result in any order. The entries come from the copy with
 * the higher generation and are never a union. Each copy's entries were checked to leave enough drives in service for a
 * quorum, but the entries of two copies together might not.
 */
export function mergeMaintenance(a: MaintenanceState, b: MaintenanceState): MaintenanceState {
  const [older, newer] = a.generation < b.generation ? [a, b] : [b, a];
  const keyOf = ({ kind, name }: MaintenanceSubject): string => `${kind} ${name}`;
  const endings = [...a.ended, ...b.ended].sort((x, y) => x.generation - y.generation);
  const ended = new Map(endings.map((ending) => [keyOf(ending), ending]));
  const isInForce = (entry: MaintenanceEntry): boolean =>
    entry.generation > (ended.get(keyOf(entry))?.generation ?? 0) &&
    // Two copies of one generation differ only after an interrupted command, which never reported success. Keep only
    // the entries that both have.
    (older.generation < newer.generation || older.entries.some((other) => isSameEntry(other, entry)));
  return {
    deploymentId: a.deploymentId,
    generation: newer.generation,
    entries: newer.entries.filter(isInForce),
    ended: [...ended].sort(([x], [y]) => (x < y ? -1 : 1)).map(([, ending]) => ending),
  };
}

const isSameEntry = (a: MaintenanceEntry, b: MaintenanceEntry): boolean =>
  isSameSubject(a, b) &&
  a.generation === b.generation &&
  a.by === b.by &&
  a.sinceMs === b.sinceMs &&
  a.untilMs === b.untilMs;

/** True if merging `other` into `state` would change nothing. */
export function includesMaintenance(state: MaintenanceState, other: MaintenanceState): boolean {
  const merged = mergeMaintenance(state, other);
  const endedSum = ({ ended }: MaintenanceState): number => ended.reduce((sum, one) => sum + one.generation, 0);
  return (
    merged.generation === state.generation &&
    merged.entries.length === state.entries.length &&
    endedSum(merged) === endedSum(state)
  );
}

/** A `Date` cannot hold a later time. */
const LATEST_DATE_MS = 8.64e15;

export const maintenanceDocument = storedDocument<MaintenanceState>({
  name: 'maintenance state',
  version: 1,
  schema: (v) => {
    const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
    const time = v.pipe(count, v.maxValue(LATEST_DATE_MS));
    const subject = { kind: v.union([v.literal('drive'), v.literal('node')]), name: v.string(), generation: count };
    return v.openFields({
      deploymentId: v.string(),
      generation: count,
      entries: v.array(v.openFields({ ...subject, by: v.string(), sinceMs: time, untilMs: v.optional(time) })),
      ended: v.array(v.openFields(subject)),
    });
  },
});
