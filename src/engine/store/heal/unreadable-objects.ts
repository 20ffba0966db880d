/**
 * Objects that clients cannot read although every drive is online, because they are damaged on more drives than parity
 * covers. Heals report suspects. Each is confirmed before it is listed, and leaves the list once it has been
 * overwritten, deleted or repaired.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { setFor, withCurrentDrives, type ErasureSet } from '../../cluster/index.js';
import { decodeObjectPath, encodeObjectPath, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { agreedVersions } from '../read/merge-versions.js';
import { healObject } from './heal-object.js';
import type { HealSubject } from './survey.js';
import type { HealItem, HealScan, UnreadableObject } from './types.js';

/** Further suspects are dropped until a heal reports them again. */
const SUSPECTS_MAX = 100;
/** A check that reads all data is repeated only after this multiple of its duration. */
const DEEP_CHECK_PAUSE_FACTOR = 20;

interface Suspect extends Omit<HealSubject, 'context'> {
  readonly scan: HealScan;
  /** undefined until it is confirmed. */
  reason?: string | undefined;
  nextCheckMs: number;
}

export class UnreadableObjects {
  readonly #suspects = new Map<string, Suspect>();
  #checking: Promise<void> | undefined;

  constructor(private readonly context: StoreContext) {}

  record(subject: Omit<HealSubject, 'context'>, scan: HealScan, items: readonly HealItem[]): void {
    if (subject.volume === SYSTEM_VOLUME || !items.some(isUnhealed)) return;
    const name = `${subject.set.poolIndex}/${subject.volume}/${subject.path}`;
    const known = this.#suspects.get(name);
    if (known === undefined ? this.#suspects.size >= SUSPECTS_MAX : scan === 'normal') return;
    this.#suspects.set(name, { ...subject, scan, reason: known?.reason, nextCheckMs: 0 });
  }

  /** As of the last check. */
  list(): UnreadableObject[] {
    return [...this.#suspects.values()].flatMap(({ volume, path, reason }) =>
      reason === undefined ? [] : [{ bucket: volume, key: decodeObjectPath(path), reason }],
    );
  }

  /** Checks the suspects again, without changing anything on the drives. */
  refresh(): Promise<void> {
    return (this.#checking ??= this.#checkAll().finally(() => (this.#checking = undefined)));
  }

  async #checkAll(): Promise<void> {
    const { clock } = this.context;
    for (const [name, suspect] of this.#suspects) {
      const startedMs = clock.monotonicMs();
      if (startedMs < suspect.nextCheckMs || !isComplete(suspect.set)) continue;
      try {
        suspect.reason = await this.#reasonOf(suspect);
        if (suspect.reason === undefined) this.#suspects.delete(name);
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
      }
      if (suspect.scan !== 'normal')
        suspect.nextCheckMs = startedMs + (clock.monotonicMs() - startedMs) * DEEP_CHECK_PAUSE_FACTOR;
    }
  }

  /** undefined if the object is readable or does not exist. */
  async #reasonOf({ set, volume, path, scan }: Suspect): Promise<string | undefined> {
    let versions;
    try {
      versions = await agreedVersions(withCurrentDrives(set), volume, decodeObjectPath(path));
    } catch (error) {
      if (isStorageError(error, 'read-quorum')) return 'its metadata is damaged, so its prefix cannot be listed either';
      throw error;
    }
    // Remains of a write that was never acknowledged are not among the agreed versions, and harm no client.
    const acknowledged = new Set(versions.map(({ header }) => header.versionId));
    const items = await healObject({ context: this.context, set, volume, path }, { isDryRun: true, scan });
    return items.find((item) => isUnhealed(item) && acknowledged.has(item.versionId) && lacksShards(item))?.reason;
  }
}

/** Wraps a read so that a quorum failure with all drives online queues a heal of the key, which reports it. */
export function reportingUnreadable<Args extends readonly unknown[], Result>(
  { deployment, notices }: StoreContext,
  read: (...args: Args) => Promise<Result>,
): (...args: Args) => Promise<Result> {
  const report = (error: unknown): never => {
    if (isStorageError(error, 'read-quorum') && error.bucket !== undefined && error.key !== undefined) {
      const path = encodeObjectPath(error.key);
      for (const set of deployment.pools.map((pool) => setFor(pool, path)))
        if (isComplete(set)) notices.damaged(set, error.bucket, path, 'normal');
    }
    throw error;
  };
  return (...args) => read(...args).catch(report);
}

/** Without all drives, a failed read is a consequence of the outage, which is reported by itself. */
function isComplete(set: ErasureSet): boolean {
  return set.drives.every((drive) => drive?.state === 'online');
}

const isUnhealed = ({ outcome }: HealItem): boolean => outcome === 'failed' || outcome === 'dangling';

const lacksShards = ({ drives, dataShards }: HealItem): boolean =>
  drives.filter(({ before }) => before === 'ok').length < dataShards;
