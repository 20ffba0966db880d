/**
 * Puts a pool's drives into their slots, their positions in the erasure sets. It claims each drive, which keeps other
 * servers from using it, and formats an empty one if its slot is certain. It also reads each drive's tracker, the file
 * that marks it as being healed.
 */
import { errorMessage, isStorageError, shortageOf, UsageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { checkWritable, formatDrive, hasUnfinishedTracker, writeTracker } from '../identity/drive-format.js';
import type { FormatResponse, PoolFormat } from '../identity/pool-format.js';
import type { DriveCondition, DrivePlan } from '../identity/slot-plan.js';
import { isOwn, type PoolLayout } from '../layout/endpoints.js';
import type { StorageClasses } from '../parity.js';
import { isKnownHealing, SlottedSet } from '../topology.js';
import type { FormatWriter } from './format-writer.js';
import type { OpenDrives } from './open-drives.js';
import type { PoolContext } from './pool-context.js';
import { ReplacementCheck } from './replacement-check.js';

/** The user-facing status of a drive from the arguments. */
export interface DriveStatus {
  readonly path: string;
  readonly drive: Drive | undefined;
  readonly poolIndex: number;
  readonly setIndex: number | undefined;
  readonly slot: number | undefined;
  readonly isOnline: boolean;
  readonly isHealing: boolean;
  /** Its slot differs from its argument position. */
  readonly isMisplaced: boolean;
  readonly condition: DriveCondition;
  readonly remark: string;
}

export class PoolSlots {
  /** The file system device ID that each drive was last seen on, by the drive's position in the arguments. */
  readonly #devices: (number | undefined)[] = [];
  #plans: readonly DrivePlan[] = [];
  #sets: readonly SlottedSet[] = [];
  readonly #replacements: ReplacementCheck;

  constructor(
    private readonly index: number,
    private readonly layout: PoolLayout,
    private readonly drives: OpenDrives,
    private readonly formats: FormatWriter,
    private readonly context: PoolContext,
  ) {
    this.#replacements = new ReplacementCheck(layout, drives, context);
  }

  /** Creates the sets of a starting pool; all slots are free. */
  makeSets(format: PoolFormat, classes: StorageClasses): readonly SlottedSet[] {
    return (this.#sets = format.sets.map(
      (set, setIndex) => new SlottedSet(set[0] ?? '', this.index, setIndex, set.length, classes),
    ));
  }

  setClasses(classes: StorageClasses): void {
    for (const set of this.#sets) set.setClasses(classes);
  }

  /** True if every specified drive serves its slot. */
  get isWhole(): boolean {
    return this.drives.all.every(
      (drive, position) =>
        drive.id !== undefined && drive.state === 'online' && this.#plans[position]?.condition === 'ok',
    );
  }

  /** The device that a drive was last seen on. */
  deviceOf(position: number): number | undefined {
    return this.#devices[position];
  }

  /**
   * Reads the healing trackers of other nodes' drives, and of drives whose healing state is unknown. This node must
   * know which drives are healing, or it would take an object's absence from such a drive as evidence of a deletion.
   */
  async refreshHealing(): Promise<void> {
    await Promise.all(
      this.drives.all.map(async (drive, position) => {
        const slotPosition = this.#plans[position]?.slotPosition;
        const set = slotPosition && this.#sets[slotPosition.setIndex];
        if (set === undefined || drive.id === undefined) return;
        if (isOwn(this.layout.drives[position]) && !set.isHealingUnknown(drive)) return;
        set.setHealing(drive, await hasUnfinishedTracker(drive, drive.id));
      }),
    );
  }

  statuses(): DriveStatus[] {
    return this.#plans.map((plan, position) => {
      const drive = this.drives.all[position];
      const set = plan.slotPosition === undefined ? undefined : this.#sets[plan.slotPosition.setIndex];
      return {
        path: plan.path,
        drive,
        poolIndex: this.index,
        setIndex: plan.slotPosition?.setIndex,
        slot: plan.slotPosition?.slot,
        isOnline: drive?.state === 'online' && drive.id !== undefined,
        isHealing: drive !== undefined && set !== undefined && isKnownHealing(set, drive),
        isMisplaced: plan.isMisplaced,
        condition: plan.condition,
        remark: plan.remark,
      };
    });
  }

  /** Puts every drive where its plan says. With `isToHeal`, drives that are formatted now are marked for healing. */
  async apply(plans: readonly DrivePlan[], format: PoolFormat, isToHeal: boolean): Promise<void> {
    const before = this.#plans;
    // Vacate the slot before the drive gets another identity, so that requests for one drive never reach the other.
    this.drives.all.forEach((drive, position) => {
      const { slotPosition } = plans[position] ?? {};
      this.#sets.forEach((set, setIndex) => {
        const slot = set.drives.indexOf(drive);
        if (slot >= 0 && (slotPosition?.setIndex !== setIndex || slotPosition.slot !== slot))
          set.assign(slot, undefined);
      });
    });
    const checked = await this.#replacements.checked(plans, format);
    this.#plans = await Promise.all(checked.map((plan, position) => this.#applyOne(plan, position, format, isToHeal)));
    this.#plans.forEach((plan, position) => {
      if (plan.remark !== '' && plan.remark !== before[position]?.remark)
        this.context.log.warn(plan.remark, { drive: plan.path });
    });
    this.#plans.forEach(({ slotPosition }, position) => {
      if (slotPosition !== undefined)
        this.#sets[slotPosition.setIndex]?.assign(slotPosition.slot, this.drives.all[position]);
    });
  }

  /** For a pool with too few drives for a new plan: readmits the offline drives that respond with the ID of their slot. */
  async readmit(answers: readonly FormatResponse[], format: PoolFormat): Promise<void> {
    const readmitted = this.#plans.map(async (plan, position) => {
      const [answer, { slotPosition: at }] = [answers[position], plan];
      const id = at && format.sets[at.setIndex]?.[at.slot];
      const isBack = answer?.kind === 'formatted' && answer.driveId === id && this.drives.all[position]?.id === id;
      if (plan.condition !== 'offline' || plan.isToFormat || !isBack) return plan;
      return this.#applyOne({ ...plan, condition: 'ok', remark: '' }, position, format, true);
    });
    this.#plans = await Promise.all(readmitted);
  }

  async #applyOne(plan: DrivePlan, position: number, format: PoolFormat, isToHeal: boolean): Promise<DrivePlan> {
    const known = this.drives.all[position];
    const id =
      plan.slotPosition === undefined ? undefined : format.sets[plan.slotPosition.setIndex]?.[plan.slotPosition.slot];
    if (known === undefined || plan.slotPosition === undefined || id === undefined) return plan;
    let done = plan;
    if (isUsable(plan)) {
      try {
        await this.claim(position);
      } catch (error) {
        // If the claim failed only because this process is overloaded, a drive that is already serving its slot stays
        // online: it still has its earlier claim.
        const isServing = this.#plans[position]?.condition === 'ok' && known.id === id && known.state === 'online';
        if (!isServing || shortageOf(error) === undefined)
          return { ...plan, condition: 'offline', remark: errorMessage(error) };
      }
    }
    // Upgrade the format.json of a drive that was offline when those of its pool were upgraded.
    if (plan.oldGeneration !== undefined && this.context.isReadOnly !== true) {
      try {
        await this.formats.migrate([[position, plan]], format);
      } catch (error) {
        return { ...plan, condition: 'offline', remark: errorMessage(error) };
      }
    }
    if (plan.isToFormat && isOwn(this.layout.drives[position])) {
      const facts = { driveId: id, poolIndex: this.index, ...plan.slotPosition };
      try {
        await this.drives.withFresh(position, async (fresh) => {
          // Write the tracker before format.json: a formatted drive without a tracker would appear fully healed.
          if (isToHeal) await writeTracker(fresh, facts, this.context.clock);
          // Also mark the drive as healing in memory before formatting it. It serves requests as soon as it is
          // formatted, and the objects that it lacks would otherwise look deleted.
          if (isToHeal) this.#sets[facts.setIndex]?.setHealing(known, true);
          await formatDrive(fresh, format, id);
        });
        done = { ...plan, condition: 'ok', isToFormat: false, remark: isToHeal ? plan.remark : '' };
      } catch (error) {
        done = {
          ...plan,
          condition: 'offline',
          // The usual cause is an unmounted mount point, which root owns. The message suggests mounting rather than
          // granting write access, because the server would then fill the root file system.
          remark:
            `drive ${plan.path} is empty and could not be formatted; check that its disk is mounted: ` +
            `${errorMessage(error)}`,
        };
      }
    }
    const isKnown = known.id === undefined || known.id === id;
    const drive = isKnown ? known : await this.drives.replace(position);
    if (!isKnown) for (const set of this.#sets) set.setHealing(known, false);
    // `attach` binds the drive to the slot's drive ID and clears its cached state, which is outdated here. The `info`
    // call below refreshes that state.
    if (drive.id !== id || drive.state !== 'online') drive.attach(id);
    const info = await drive.info().catch(() => undefined);
    if (info !== undefined) this.#devices[position] = info.deviceId;
    if (done.condition !== 'ok') return done;
    await this.context.claims?.recordOwner(drive);
    this.#sets[plan.slotPosition.setIndex]?.setHealing(drive, await hasUnfinishedTracker(drive, id));
    // If the drive went offline meanwhile, its tracker may have been misread. It is checked again when it is back.
    return drive.state === 'online' ? done : { ...done, condition: 'offline' };
  }

  /** Throws a UsageError if another server is using the drive. Propagates drive errors. */
  async claim(position: number): Promise<void> {
    const { claims } = this.context;
    const drive = this.drives.all[position];
    if (claims === undefined || drive === undefined || !isOwn(this.layout.drives[position])) return;
    if (drive.id === undefined) await claims.acquire(drive);
    else await this.drives.withFresh(position, (fresh) => claims.acquire(fresh));
  }

  /**
   * Throws if none of this node's drives in the pool is writable, which is a configuration error. If only some are
   * read-only, they are accepted, because they still serve reads. Full drives are accepted too, because only a running
   * server can delete objects from them.
   */
  async checkWritable(): Promise<void> {
    const usable = this.#plans.flatMap((plan, position) => {
      const drive = this.drives.all[position];
      return plan.condition === 'ok' && drive !== undefined && isOwn(this.layout.drives[position]) ? [drive] : [];
    });
    const errors = await Promise.all(usable.map(checkWritable));
    const failures = usable.flatMap((drive, index) => {
      if (this.drives.isTakenOffline(this.drives.all.indexOf(drive))) return [];
      const error = errors[index];
      if (!isStorageError(error, 'drive-full')) return error === undefined ? [] : [{ drive, reason: error.message }];
      this.context.log.warn(`drive ${drive.endpoint} is full: it takes no new objects until some are deleted`, {
        drive: drive.endpoint,
      });
      return [];
    });
    const [first] = failures;
    if (first !== undefined && failures.length === usable.length) {
      throw new UsageError(
        `nothing can be written to ${usable.length === 1 ? 'the drive' : 'any drive of'} "${this.layout.commandLine}": ${first.reason}`,
        'mount the drives read-write, or make the user that runs the server their owner',
      );
    }
    for (const { drive, reason } of failures)
      this.context.log.warn(`drive ${drive.endpoint} is read-only: ${reason}`, { drive: drive.endpoint });
  }
}

/** True for a drive that serves a slot, or is going to. */
export function isUsable(plan: DrivePlan | undefined): boolean {
  return plan?.slotPosition !== undefined && (plan.condition === 'ok' || plan.isToFormat);
}
