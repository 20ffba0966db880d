/**
 * Measures a cluster's used and free space for objects, and keeps the samples of the last hour. An hour is too short to
 * forecast when the cluster will be full, so no forecast is made here.
 */
import { groupBy, sum } from '../../../shared/base/index.js';
import type { ServerInfo } from '../../../shared/client/index.js';
import type { ClusterState } from '../../../shared/health/status/cluster-views.js';

export interface CapacitySample {
  readonly atMs: number;
  /** The used and free space, both without parity. */
  readonly usedBytes: number;
  readonly freeBytes: number;
}

export interface Capacity extends CapacitySample {
  /** Oldest first, up to this sample. */
  readonly history: readonly CapacitySample[];
}

const HISTORY_MS = 3_600_000;

export class CapacityMeter {
  #history: readonly CapacitySample[] = [];
  #drives = '';

  /** Undefined if no drive of some erasure set reports its space. */
  add({ sets }: Pick<ClusterState, 'sets'>, servers: ServerInfo['servers'], atMs: number): Capacity | undefined {
    const sharing = drivesPerFileSystem(servers);
    const measured = sets
      .filter(({ isRetired }) => isRetired !== true)
      .map(({ drives, size, parity }) => ({
        shards: size - parity,
        drives: drives.filter(({ state, totalBytes = 0 }) => state !== 'offline' && totalBytes > 0),
      }));
    if (measured.length === 0 || measured.some(({ drives }) => drives.length === 0)) return undefined;
    // Each drive of an erasure set stores an equal part of every object, so the fullest drive limits the set. The sizes
    // default to 0, because MinIO omits a field whose value is 0.
    const sample = {
      atMs,
      usedBytes: sum(
        measured.map(
          ({ drives, shards }) =>
            shards *
            Math.max(
              ...drives.map(({ endpoint, usedBytes = 0 }) => Math.round(usedBytes / (sharing.get(endpoint) ?? 1))),
            ),
        ),
      ),
      freeBytes: sum(
        measured.map(
          ({ drives, shards }) =>
            shards *
            Math.min(
              ...drives.map(({ endpoint, freeBytes = 0 }) => Math.round(freeBytes / (sharing.get(endpoint) ?? 1))),
            ),
        ),
      ),
    };
    // The history restarts if the set of drives changes, because a drive that leaves or returns would look like growth.
    const drives = measured.flatMap((set) => [set.shards, ...set.drives.map(({ endpoint }) => endpoint)]).join();
    const comparable = drives === this.#drives ? this.#history : [];
    this.#drives = drives;
    this.#history = [...comparable.filter((old) => old.atMs < atMs && atMs - old.atMs <= HISTORY_MS), sample];
    return { ...sample, history: this.#history };
  }
}

/**
 * For each drive, the number of drives on its file system. Each of them reports the whole file system's space, so the
 * caller divides by this number.
 */
function drivesPerFileSystem(servers: ServerInfo['servers']): Map<string, number> {
  const groups = (servers ?? []).flatMap(({ drives }) => [
    ...groupBy(drives ?? [], ({ endpoint, major = 0, minor = 0 }) =>
      major + minor === 0 ? endpoint : `${major}:${minor}`,
    ).values(),
  ]);
  return new Map(groups.flatMap((group) => group.map(({ endpoint }) => [endpoint, group.length] as const)));
}
