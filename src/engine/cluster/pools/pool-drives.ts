/**
 * Manages the drives of one pool: reads their formats, plans, starts the pool and rechecks unhealthy drives.
 *
 * The plan says which slot (position in an erasure set) each drive takes, and which drives are to be formatted. In a
 * cluster, only one node (the "first node") formats a new pool, and the other nodes wait for it.
 */
import { errorMessage, UsageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { hasUnfinishedTracker } from '../identity/drive-format.js';
import { DrivesMissingError, isCertain, planPool, type PoolPlan } from '../identity/format-plan.js';
import type { PoolList } from '../identity/known-pools.js';
import type { FormatResponse, NamedLayout, PoolFormat } from '../identity/pool-format.js';
import { refuseVanishedMounts } from '../identity/root-device.js';
import { positionOf, type DrivePlan } from '../identity/slot-plan.js';
import { isOwn, type DriveEndpoint, type PoolLayout } from '../layout/endpoints.js';
import type { StorageClasses } from '../parity.js';
import { setChooser } from '../placement.js';
import { halfOf } from '../quorum.js';
import { SlottedSet, type Pool } from '../topology.js';
import { FormatWriter } from './format-writer.js';
import { OpenDrives } from './open-drives.js';
import type { PoolContext } from './pool-context.js';
import { isUsable, PoolSlots, type DriveStatus } from './pool-slots.js';
import { waitingDrives, type WaitingDrive } from './waiting-drives.js';

/** How long the first node may take to format all drives of a new pool. */
const FORMATTING_MS = 5000;

export class PoolDrives {
  /**
   * The text of the file that marks the drives as part of a resize (a move of the deployment to other drives), as read
   * before the pool was started.
   */
  resizeMark: string | undefined;
  /** This pool's copy of the stored list of all pools, as it was read before the start. */
  list: PoolList | undefined;
  readonly #drives: OpenDrives;
  readonly #formats: FormatWriter;
  readonly #slots: PoolSlots;
  readonly #named: NamedLayout;
  #plan: PoolPlan | undefined;
  /** The drives' format responses from the last attempt to plan the pool. */
  #responses: readonly FormatResponse[] = [];
  /** Directories created for new drives that are not formatted yet. */
  #made: readonly DriveEndpoint[] = [];
  /** When unformatted drives were first seen alongside empty formatted ones. */
  #youngSinceMs: number | undefined;

  constructor(
    readonly index: number,
    readonly layout: PoolLayout,
    private readonly context: PoolContext,
  ) {
    this.#drives = new OpenDrives(layout.drives, context);
    this.#formats = new FormatWriter(index, layout, this.#drives, context);
    this.#slots = new PoolSlots(index, layout, this.#drives, this.#formats, context);
    this.#named = { ...layout, drives: layout.drives.map(({ name }) => name) };
  }

  /** False until enough drives have responded to make a plan. */
  get isPlanned(): boolean {
    return this.#plan !== undefined;
  }

  /** The format that the pool's drives agree on; undefined if the pool is new or not planned yet. */
  get format(): PoolFormat | undefined {
    return this.#plan?.kind === 'start' ? this.#plan.format : undefined;
  }

  /** A temporary `Pool` built from the plan, for reading stored data before `start`; undefined for a new pool. */
  existing(): Pool | undefined {
    if (this.#plan?.kind !== 'start') return undefined;
    const { format, drives } = this.#plan;
    const sets = format.sets.map(
      (set, setIndex) => new SlottedSet(set[0] ?? '', this.index, setIndex, set.length, { standard: 0, reduced: 0 }),
    );
    drives.forEach(({ condition, slotPosition }, position) => {
      if (condition === 'ok' && slotPosition !== undefined)
        sets[slotPosition.setIndex]?.assign(slotPosition.slot, this.drives[position]);
    });
    return this.#poolOf(sets, format);
  }

  /** The status of each drive while the pool is waiting to start. */
  waitingDrives(): WaitingDrive[] {
    return waitingDrives(this.index, this.layout, this.drives, this.#responses);
  }

  get drives(): readonly Drive[] {
    return this.#drives.all;
  }

  /**
   * Plans the pool. Writes no files, but creates missing drive directories. Returns undefined once the plan is final,
   * or else a description of what to wait for, which happens only in a cluster. `isFirst` is true on the node that
   * formats new pools. Throws a UsageError if the pool must not be started.
   */
  async plan(isFirst: boolean): Promise<string | undefined> {
    const answers = await this.#drives.readFormats();
    this.#responses = answers;
    try {
      await this.#planFrom(answers);
    } catch (error) {
      const isShared = this.layout.drives.some((endpoint) => !isOwn(endpoint));
      if (!isShared || !(error instanceof UsageError)) throw error;
      const isOpen = answers.some((answer) => answer.kind === 'offline') && !isCertain(this.#named, answers);
      if (isOpen || error instanceof DrivesMissingError) return error.message;
      throw error;
    }
    if (!isFirst && this.#isBeingFormatted(answers)) return 'the first node is formatting the drives';
    if (this.#plan?.kind !== 'format-new') return undefined;
    const first = this.layout.drives[0];
    if (!isFirst) return `the first node (${first?.node?.name ?? ''}) has not formatted the drives yet`;
    const absent = this.layout.drives.filter(
      (endpoint, position) => answers[position]?.kind === 'missing' && !isOwn(endpoint),
    );
    return absent.length === 0
      ? undefined
      : `the directories of the new drives do not exist yet: ${absent.map(({ name }) => name).join(', ')}`;
  }

  /**
   * True if some drives are unformatted and the rest are empty, which means that the first node is still formatting.
   * After `FORMATTING_MS` in that state it returns false.
   */
  #isBeingFormatted(answers: readonly FormatResponse[]): boolean {
    const isYoung = answers.every(
      (answer) => answer.kind === 'unformatted' || (answer.kind === 'formatted' && answer.isEmpty),
    );
    if (this.#plan?.kind !== 'start' || !isYoung || !answers.some((answer) => answer.kind === 'unformatted'))
      return false;
    const nowMs = this.context.clock.monotonicMs();
    this.#youngSinceMs ??= nowMs;
    return nowMs - this.#youngSinceMs < FORMATTING_MS;
  }

  /** Throws a UsageError if the pool must not be started, or not yet. */
  async #planFrom(answers: readonly FormatResponse[]): Promise<void> {
    this.#plan = undefined;
    this.#plan = this.#decide(answers);
    if (this.#plan.kind === 'start') {
      if (await this.#remakeLost(this.#plan.drives)) this.#plan = this.#decide(await this.#drives.readFormats());
      return;
    }
    const missing = this.layout.drives.filter(
      (endpoint, position) => answers[position]?.kind === 'missing' && isOwn(endpoint),
    );
    if (missing.length === 0) return;
    for (const endpoint of missing) {
      await this.#makeFolder(endpoint);
      this.#made = [...this.#made, endpoint];
    }
    this.#responses = await this.#drives.readFormats();
    this.#plan = this.#decide(this.#responses);
  }

  /**
   * Throws a UsageError if this pool is new and one of its drives looks like the mount point of an unmounted disk, for
   * example because it is on the root device while other drives of `pools` are on separate devices.
   */
  checkMounts(pools: readonly PoolDrives[]): void {
    if (this.#plan?.kind !== 'format-new') return;
    const others = pools.flatMap((pool) => pool.#responses);
    refuseVanishedMounts(this.#named, this.#responses, others, this.context);
  }

  /**
   * `drives` are those that the plan found healthy, or all drives of a new pool. `isPartial` is true if any drive of
   * the pool did not respond.
   */
  members(): { readonly drives: readonly Drive[]; readonly isPartial: boolean } {
    const plan = this.#plan;
    return {
      drives: this.drives.filter((_, position) => plan?.kind !== 'start' || plan.drives[position]?.condition === 'ok'),
      isPartial: this.#responses.some(({ kind }) => kind === 'offline'),
    };
  }

  /**
   * User-facing text if some drives do not respond, and too few of the others are complete to show that a file does not
   * exist. A drive that is being rebuilt may simply not have the file yet.
   */
  async witnessShortage(): Promise<string | undefined> {
    const offline = this.#responses.findIndex(({ kind }) => kind === 'offline');
    const response = this.#responses[offline];
    if (this.format === undefined || response?.kind !== 'offline') return undefined;
    const trackers = this.drives.map(async (drive, position) => {
      const answer = this.#responses[position];
      return answer?.kind === 'formatted' ? hasUnfinishedTracker(drive, answer.driveId) : undefined;
    });
    const areRebuilt = await Promise.all(trackers);
    const completeCount = areRebuilt.filter((one) => one === false).length;
    if (!areRebuilt.includes(true) || completeCount >= halfOf(areRebuilt.length)) return undefined;
    return (
      `too many of the drives of "${this.layout.commandLine}" are offline or being rebuilt ` +
      `(${this.#named.drives[offline] ?? ''}: ${response.reason})`
    );
  }

  /** Removes the directories created for a failed start. */
  async abandon(): Promise<void> {
    await Promise.allSettled(this.#made.map(async (endpoint) => this.context.removeFolder(endpoint)));
  }

  /** Call it only after the pool has started. */
  setClasses(classes: StorageClasses): void {
    this.#slots.setClasses(classes);
  }

  /** Executes the plan and returns the pool. `deploymentId` is for new drives. */
  async start(deploymentId: string, classes: StorageClasses): Promise<Pool> {
    const isUsed = (position: number): boolean => this.#plan?.kind !== 'start' || isUsable(this.#plan.drives[position]);
    const claim = (position: number): Promise<void> =>
      this.#slots.claim(position).catch((error: unknown) => {
        // Ignore the failure if an operator took the drive offline after the pool was planned.
        if (!this.#drives.isTakenOffline(position)) throw error;
      });
    await Promise.all(this.drives.map(async (_, position) => isUsed(position) && claim(position)));
    const plan =
      this.#plan?.kind === 'start' ? this.#plan : this.#planOfNew(await this.#formats.formatNew(deploymentId));
    const { format } = plan;
    this.#plan = plan;
    const isWritten = this.context.isReadOnly !== true;
    const isMigrated = isWritten && (await this.#formats.migrate([...plan.drives.entries()], format));
    const drives = isMigrated ? plan.drives.map(withCurrentFormat) : plan.drives;
    const sets = this.#slots.makeSets(format, classes);
    await this.#slots.apply(drives, format, !plan.isFirstFormatting);
    this.#warnOfMisplaced(drives);
    if (isWritten) await this.#slots.checkWritable();
    return this.#poolOf(sets, format);
  }

  /** Newly formatted drives take the slots of their argument positions. */
  #planOfNew(format: PoolFormat): Extract<PoolPlan, { kind: 'start' }> {
    const drives = this.#named.drives.map((path, position): DrivePlan => {
      const slotPosition = positionOf(position, this.layout.setSize);
      return { path, condition: 'ok', slotPosition, isMisplaced: false, isToFormat: false, remark: '' };
    });
    return { kind: 'start', format, drives, isFirstFormatting: false };
  }

  #poolOf(sets: readonly SlottedSet[], { algorithm, deploymentId }: PoolFormat): Pool {
    const { index, layout } = this;
    return {
      index,
      commandLine: layout.commandLine,
      isAdded: layout.isAdded,
      sets,
      setIndexOf: setChooser(algorithm, deploymentId, sets.length),
    };
  }

  /** Rechecks drives that are not online, and readmits, moves or formats those whose slot is certain. */
  async reconsider(): Promise<void> {
    const plan = this.#plan;
    if (plan?.kind !== 'start') return;
    if (this.#slots.isWhole) {
      await this.#slots.refreshHealing();
      return;
    }
    const answers = await this.#drives.rereadFormats(plan.format);
    let next: PoolPlan;
    try {
      next = this.#decide(answers);
    } catch (error) {
      if (error instanceof DrivesMissingError) return this.#slots.readmit(answers, plan.format);
      if (error instanceof UsageError) return;
      throw error;
    }
    // Drives of another deployment were mounted while the server was running: ignore them.
    if (next.kind !== 'start' || next.format.deploymentId !== plan.format.deploymentId) return;
    // This only creates the missing directories. The next check finds them and formats the drives.
    await this.#remakeLost(next.drives);
    await this.#slots.apply(next.drives, plan.format, true);
    if (next.drives.some((drive, position) => drive.isToFormat && isOwn(this.layout.drives[position])))
      this.context.onFormatted?.();
  }

  /** Recreates the directories of this node's lost drives. Returns true if any was recreated. */
  async #remakeLost(plans: readonly DrivePlan[]): Promise<boolean> {
    const remade = await Promise.all(
      plans.map(async ({ condition, slotPosition }, position) => {
        const endpoint = this.layout.drives[position];
        if (condition !== 'missing' || slotPosition === undefined || endpoint === undefined || !isOwn(endpoint))
          return false;
        return (
          (await this.context.remakeFolder?.(endpoint, this.#slots.deviceOf(position)).catch(() => false)) === true
        );
      }),
    );
    return remade.includes(true);
  }

  find(name: string): Drive | undefined {
    return this.drives[this.#named.drives.indexOf(name)];
  }

  statuses(): DriveStatus[] {
    return this.#slots.statuses();
  }

  async close(): Promise<void> {
    await this.context.claims?.release(this.drives);
    await this.#drives.close();
  }

  #decide(answers: readonly FormatResponse[]): PoolPlan {
    const plan = planPool(this.#named, answers, { ...this.context, poolIndex: this.index });
    if (this.context.isReadOnly !== true) return plan;
    if (plan.kind === 'format-new')
      throw new UsageError(
        `the drives of "${this.layout.commandLine}" are unformatted, and --read-only prevents formatting them`,
        'specify the drives of an existing deployment, or omit --read-only',
      );
    return { ...plan, drives: plan.drives.map((drive) => ({ ...drive, isToFormat: false })) };
  }

  async #makeFolder(endpoint: DriveEndpoint): Promise<void> {
    try {
      await this.context.makeFolder(endpoint);
    } catch (error) {
      throw new UsageError(
        `the drive directory ${endpoint.path} cannot be created: ` + `${errorMessage(error)}`,
        'specify a directory that this user can create and write to',
      );
    }
  }

  #warnOfMisplaced(plans: readonly DrivePlan[]): void {
    const moved = plans.flatMap(({ path, slotPosition, isMisplaced }) =>
      isMisplaced && slotPosition !== undefined
        ? [`${path} (drive ${slotPosition.slot + 1} of set ${slotPosition.setIndex + 1})`]
        : [],
    );
    if (moved.length === 0) return;
    this.context.log.warn(
      'drives are not specified in the order they were formatted in and are placed by drive ID: ' +
        `${moved.join(', ')}; MinIO would reject this order`,
    );
  }
}

function withCurrentFormat({ path, condition, slotPosition, isMisplaced, isToFormat, remark }: DrivePlan): DrivePlan {
  return { path, condition, isMisplaced, isToFormat, remark, ...(slotPosition && { slotPosition }) };
}
