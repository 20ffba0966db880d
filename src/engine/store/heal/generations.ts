/**
 * Detects stale drives: an old copy restored under the right identity, or an identity written by hand onto an empty
 * drive. Each drive has a generation number that increases while it takes part in changes. The number is stored in
 * `.minio.sys/mts/generation/<slot>`, on the drive and on the others of its set. A drive with a lower number than the
 * others recorded has missed writes that are not in the heal journal: it is rebuilt, and until then an object's absence
 * from it proves nothing.
 *
 * MinIO does not know these numbers, so a drive that it replaced and healed has none although it is complete.
 *
 * The heal journal lists the writes that a drive missed while it was offline. It cannot list those that a drive lost by
 * being replaced with an older copy of itself.
 */
import { orUndefined, StorageError, sum, type Clock, type Log } from '../../../shared/base/index.js';
import { isBucketName } from '../../../shared/bucket/index.js';
import { allSets, halfOf, majorityOf, type Deployment, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { healWholeDrive } from './tracker-file.js';

export interface GenerationsOptions {
  readonly deployment: Deployment;
  readonly log: Log;
  readonly clock: Clock;
}

export class Generations {
  /**
   * Drives that were online at the last check, with their generation then. A drive needs no new check unless its
   * generation is lower: it was then swapped too quickly to be seen offline.
   */
  readonly #known = new Map<Drive, number>();
  /** Each drive's count of changes at the time when its generation was last incremented. */
  readonly #incrementedAt = new WeakMap<Drive, number>();

  constructor(private readonly options: GenerationsOptions) {}

  /** Checks the local drives that have newly come online. Never rejects for drive errors. */
  async checkDrives(): Promise<void> {
    for (const set of allSets(this.options.deployment)) {
      // Evaluated at most once per set, so that a number which this loop writes cannot change the result.
      let majority: Promise<boolean> | undefined;
      const canSpare = (): Promise<boolean> => (majority ??= hasNumberedMajority(set));
      for (const [slot, drive] of set.drives.entries()) {
        if (drive?.state !== 'online') {
          if (drive !== undefined) this.#known.delete(drive);
          continue;
        }
        if (!drive.isLocal) continue;
        const assessed = await outcomeOf(this.#checkDrive(set, slot, drive, canSpare));
        if (assessed.ok) this.#known.set(drive, assessed.value);
        else if (!(assessed.error instanceof StorageError)) throw assessed.error;
      }
    }
  }

  /**
   * Increments the generation of each local drive that has changed since the last call, whichever node made the change.
   */
  async increment(): Promise<void> {
    for (const set of allSets(this.options.deployment)) {
      for (const [slot, drive] of set.drives.entries()) {
        if (drive?.state !== 'online' || !drive.isLocal || set.isHealing(drive) || !this.#known.has(drive)) continue;
        const changes = changesOf(drive);
        if (changes === this.#incrementedAt.get(drive)) continue;
        if ((await outcomeOf(this.#incrementOne(set, slot, drive))).ok) this.#incrementedAt.set(drive, changes);
      }
    }
  }

  /** Gives a rebuilt drive a new generation, so that the drive it replaced is recognized if it is put back. */
  async catchUp(set: ErasureSet, slot: number, drive: Drive): Promise<void> {
    const { highest } = await this.#recordedByOthers(set, slot, drive);
    await this.#record(set, slot, drive, highest + 1);
  }

  /** Returns the drive's own generation. */
  async #checkDrive(set: ErasureSet, slot: number, drive: Drive, canSpare: () => Promise<boolean>): Promise<number> {
    const known = this.#known.get(drive);
    const own = await read(drive, slot);
    if (set.isHealingUnknown(drive)) throw new StorageError('read-quorum', 'its healing tracker could not be read');
    if (set.isHealing(drive) || (known !== undefined && own >= known)) return own;
    const { highest: recorded, isConclusive } = await this.#recordedByOthers(set, slot, drive);
    // The drives that did not respond may have recorded a higher number, for example while their nodes are starting.
    // Fail the check, so that the next call of `checkDrives` repeats it.
    if (own >= recorded && !isConclusive) throw new StorageError('read-quorum', 'too few drives of the set responded');
    // A drive without any number is either an old copy, or was replaced and healed under MinIO. Rebuild it to be safe,
    // but only if a majority of the set has numbers and can serve the data meanwhile.
    const isBehind = own < recorded && (own > 0 || known !== undefined || (await canSpare()));
    if (!isBehind && (own > 0 || !(await lacksAllBuckets(set, drive)))) {
      if (own >= recorded) return own;
      await write(drive, slot, recorded);
      return recorded;
    }
    const reason = isBehind
      ? 'its state is older than the other drives recorded, as if it was restored from a copy'
      : 'it has none of the buckets that the other drives have';
    this.options.log.warn(`drive ${drive.endpoint} requires a full heal: ${reason}`, { drive: drive.endpoint });
    await healWholeDrive(set, slot, this.options.clock);
    return own;
  }

  async #incrementOne(set: ErasureSet, slot: number, drive: Drive): Promise<void> {
    const own = await read(drive, slot);
    const { highest } = await this.#recordedByOthers(set, slot, drive);
    // The drive is behind and has not been checked yet. Raising its number now would hide the writes that it missed.
    if (own < (this.#known.get(drive) ?? 0)) return;
    if (own < highest) {
      this.#known.set(drive, highest);
      return;
    }
    await this.#record(set, slot, drive, own + 1);
  }

  async #record(set: ErasureSet, slot: number, drive: Drive, next: number): Promise<void> {
    // The drive's own copy first: a crash in between leaves it ahead of the others' records, which is harmless.
    await write(drive, slot, next);
    this.#known.set(drive, next);
    await onEachDrive(set, async (other) => {
      if (other !== drive) await write(other, slot, next);
    });
  }

  /** The highest generation that the other drives recorded, and whether a majority of the set responded. */
  async #recordedByOthers(
    set: ErasureSet,
    slot: number,
    drive: Drive,
  ): Promise<{ readonly highest: number; readonly isConclusive: boolean }> {
    const outcomes = await onEachDrive(set, (other) => (other === drive ? Promise.resolve(0) : read(other, slot)));
    const numbers = outcomes.flatMap(({ value }) => value ?? []);
    return { highest: Math.max(0, ...numbers), isConclusive: numbers.length >= majorityOf(set.size) };
  }
}

/** The number of calls that changed an object, a part or a bucket on a local drive since it was opened. */
function changesOf({ calls }: Drive): number {
  return sum(['RenameData', 'RenamePart', 'MakeVol', 'DeleteVol'].map((name) => calls?.total[name]?.count ?? 0));
}

/** True where more than half of the drives have a number of their own and are not being healed. */
async function hasNumberedMajority(set: ErasureSet): Promise<boolean> {
  const numbers = await onEachDrive(set, (drive) =>
    set.isHealing(drive) ? Promise.resolve(0) : read(drive, set.drives.indexOf(drive)),
  );
  return numbers.filter(({ value = 0 }) => value > 0).length >= majorityOf(set.size);
}

/** True where most of the other drives have buckets and this one has none. */
async function lacksAllBuckets(set: ErasureSet, drive: Drive): Promise<boolean> {
  const counts = await onEachDrive(
    set,
    async (other) => (await other.listVolumes()).filter(({ name }) => isBucketName(name)).length,
  );
  const own = counts.find((count) => count.drive === drive)?.value;
  return (
    own === 0 &&
    counts.filter(({ drive: other, value }) => other !== drive && (value ?? 0) > 0).length >= halfOf(set.size)
  );
}

function pathOf(slot: number): string {
  return `mts/generation/${slot}`;
}

async function read(drive: Drive, slot: number): Promise<number> {
  const bytes = await orUndefined(drive.readFile(SYSTEM_VOLUME, pathOf(slot)), 'file-not-found', 'volume-not-found');
  return Number.parseInt(Buffer.from(bytes ?? []).toString('latin1'), 10) || 0;
}

function write(drive: Drive, slot: number, generation: number): Promise<void> {
  return drive.writeFile(SYSTEM_VOLUME, pathOf(slot), Buffer.from(String(generation)));
}
