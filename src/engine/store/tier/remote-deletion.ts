/**
 * Decides which objects on a tier (remote objects) can be deleted because no version refers to them any more. Each
 * decision is based on the xl.meta of all online drives, read under the key's lock.
 *
 * A free version is a hidden record of data on a tier that awaits deletion. The journal (journal.ts) is the stored list
 * of tier work that has no record in xl.meta.
 */
import { StorageError } from '../../../shared/base/index.js';
import { allSets, deleteQuorum, type ErasureSet } from '../../cluster/index.js';
import {
  decodeVersion,
  parseXlMetaIndex,
  tierLocation,
  tieredObject,
  type TierLocation,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { poolsToList, lockName, setsOf, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { keysOfSet } from '../list/set-keys.js';
import { outcomeOf } from '../outcomes.js';
import { versionsOfError } from '../quorum.js';
import { removeFrom } from '../commit/remove-from.js';
import { TierJournal, type RemoteObject } from './journal.js';

/** Remote objects in one journal entry. */
const ENTRY_OBJECTS_MAX = 100;

/**
 * Whether a version refers to a remote object. `undecided`: too few drives responded, or they disagree until the key is
 * healed.
 */
type Usage = 'used' | 'unused' | 'undecided';

interface FreeVersion {
  readonly set: ErasureSet;
  readonly versionId: string;
  readonly place: TierLocation;
}

interface SetRecords {
  readonly set: ErasureSet;
  readonly responded: number;
  /** By remote object, how many drives have a version that names it. */
  readonly holders: ReadonlyMap<string, number>;
  readonly free: readonly FreeVersion[];
}

/** What the drives of all pools say about the remote objects of one key. */
export class RemoteReferences {
  private constructor(private readonly sets: readonly SetRecords[]) {}

  static read(context: StoreContext, ref: ObjectRef, signal: AbortSignal): Promise<RemoteReferences> {
    const read = async (): Promise<RemoteReferences> =>
      new RemoteReferences(await Promise.all(setsOf(context, ref).map((set) => readSet(context, set, ref))));
    return withLock(context, lockName(ref), read, signal);
  }

  get freeVersions(): readonly FreeVersion[] {
    return this.sets.flatMap(({ free }) => free);
  }

  /**
   * @param drives how many drives of each set must have responded before the remote object counts as unused. Pass `all`
   * after an interrupted transition, because a single drive may have committed it.
   */
  usage(location: TierLocation, drives: 'quorum' | 'all'): Usage {
    const counts = this.sets.map(({ set, responded, holders }) => ({
      isHeld: holders.has(nameOf(location)),
      isAgreed: (holders.get(nameOf(location)) ?? 0) >= deleteQuorum(set.size),
      isKnown: responded >= (drives === 'all' ? set.size : deleteQuorum(set.size)),
    }));
    if (counts.some(({ isAgreed }) => isAgreed)) return 'used';
    return counts.every(({ isHeld, isKnown }) => isKnown && !isHeld) ? 'unused' : 'undecided';
  }
}

const nameOf = ({ tier, object }: TierLocation): string => `${tier}\n${object}`;

function locationOf(entry: XlVersionEntry): TierLocation | undefined {
  return tieredObject(entry) === undefined ? undefined : tierLocation(decodeVersion(entry));
}

async function readSet(context: StoreContext, set: ErasureSet, { bucket, path }: ObjectRef): Promise<SetRecords> {
  const holders = new Map<string, number>();
  const free = new Map<string, FreeVersion>();
  let responded = 0;
  await Promise.all(
    set.drives.map(async (drive) => {
      if (drive?.state !== 'online') return;
      // Wait for the key's last change first: a drive that was slower than the quorum may still be applying it.
      await context.driveQueues.pendingChange(drive, `${bucket}/${path}`);
      const read = await outcomeOf(drive.readXlMeta(bucket, path, { inline: false }).then(parseXlMetaIndex));
      if (!read.ok) {
        if (versionsOfError(read.error) === 'absent' && !set.isHealing(drive)) responded++;
        return;
      }
      responded++;
      const named = new Set<string>();
      for (const entry of read.value.versions) {
        const location = locationOf(entry);
        const { versionId, isFreeVersion } = entry.header;
        if (location !== undefined && isFreeVersion) free.set(versionId, { set, versionId, place: location });
        else if (location !== undefined) named.add(nameOf(location));
      }
      for (const name of named) holders.set(name, (holders.get(name) ?? 0) + 1);
    }),
  );
  return { set, responded, holders, free: [...free.values()] };
}

export async function removeFreeVersion(context: StoreContext, ref: ObjectRef, free: FreeVersion): Promise<void> {
  await withLock(context, lockName(ref), (lock) => removeFrom(context, ref, free.set, free.versionId, lock));
}

/**
 * Copies the names of a bucket's remote objects to the journal, because deleting the bucket destroys the records that
 * name them. The caller holds the bucket's lock. Returns whether the bucket has any remote objects.
 */
export async function journalRemoteObjects(context: StoreContext, bucket: string): Promise<boolean> {
  if (context.tiers === undefined) return false;
  // Skip the listing only if it is certain that no tier is configured. An unreadable configuration may have tiers.
  const tiers = await outcomeOf(context.tiers.configured());
  if (tiers.ok && tiers.value.size === 0) return false;
  if (!tiers.ok && !(tiers.error instanceof StorageError)) throw tiers.error;
  const journal = new TierJournal(context);
  let objects: RemoteObject[] = [];
  let hasAny = false;
  const flush = async (): Promise<void> => {
    await journal.add({ kind: 'bucket', bucket, objects });
    objects = [];
    hasAny = true;
  };
  for (const set of allSets(await poolsToList(context, bucket)))
    for await (const { key, versions } of keysOfSet(set, bucket, { prefix: '', from: '' }))
      for (const location of versions.flatMap((entry) => locationOf(entry) ?? []))
        if (objects.push({ key, place: location }) === ENTRY_OBJECTS_MAX) await flush();
  if (objects.length > 0) await flush();
  return hasAny;
}
