/**
 * Before a drive of this node that has no format.json is formatted into an existing pool, checks that it holds no data
 * of another deployment. If it has objects, samples of them must match those on the other drives of its erasure set.
 */
import { errorMessage, UsageError } from '../../../shared/base/index.js';
import { refuseOccupied, UnmatchedError } from '../identity/occupied.js';
import type { PoolFormat } from '../identity/pool-format.js';
import { witnessOf } from '../identity/provenance.js';
import type { DrivePlan } from '../identity/slot-plan.js';
import { isOwn, type DriveEndpoint, type PoolLayout } from '../layout/endpoints.js';
import type { OpenDrives } from './open-drives.js';
import type { PoolContext } from './pool-context.js';

/**
 * How long a refusal to format a drive is cached. Establishing that none of the sampled objects matches reads thousands
 * of files, which is too costly to repeat in every periodic drive check.
 */
const REPEAT_MS = 60_000;

interface Refusal {
  readonly error: UnmatchedError;
  /**
   * The drive's buckets with their timestamps, and the IDs and states of the drives that it was compared with, as JSON.
   * The cached refusal applies only while this text is unchanged.
   */
  readonly inputs: string;
  readonly untilMs: number;
}

export class ReplacementCheck {
  readonly #refusals = new Map<DriveEndpoint, Refusal>();

  constructor(
    private readonly layout: PoolLayout,
    private readonly drives: OpenDrives,
    private readonly context: PoolContext,
  ) {}

  /** Returns the plans, with the formatting cancelled for each drive that may hold foreign data. */
  checked(plans: readonly DrivePlan[], format: PoolFormat): Promise<DrivePlan[]> {
    return Promise.all(
      plans.map(async (plan, position): Promise<DrivePlan> => {
        const endpoint = this.layout.drives[position];
        if (!plan.isToFormat || plan.slotPosition === undefined || endpoint === undefined || !isOwn(endpoint))
          return plan;
        try {
          await this.#refuse(endpoint, plan.slotPosition.setIndex, plans, format);
          return plan;
        } catch (error) {
          if (error instanceof UsageError)
            return {
              ...plan,
              isToFormat: false,
              condition: 'foreign',
              remark: `drive ${error.message}; ${error.hint}`,
            };
          const remark = `drive ${plan.path} has no format.json, and its contents cannot be checked: ${errorMessage(error)}`;
          return { ...plan, isToFormat: false, condition: 'offline', remark };
        }
      }),
    );
  }

  #refuse(endpoint: DriveEndpoint, setIndex: number, plans: readonly DrivePlan[], format: PoolFormat): Promise<void> {
    const { clock, nestedDrives } = this.context;
    const mates = this.drives.all.filter(
      (_, at) => plans[at]?.condition === 'ok' && plans[at].slotPosition?.setIndex === setIndex,
    );
    return this.drives.withFresh(this.layout.drives.indexOf(endpoint), async (fresh) => {
      const inputs = JSON.stringify([await fresh.listVolumes(), mates.map(({ id, state }) => [id, state])]);
      const last = this.#refusals.get(endpoint);
      if (last?.inputs === inputs && clock.monotonicMs() < last.untilMs) throw last.error;
      const set = { size: this.layout.setSize, witnesses: mates.map(witnessOf), place: { format, setIndex } };
      const nested = (await nestedDrives?.(endpoint)) ?? [];
      await refuseOccupied(fresh, { deploymentId: format.deploymentId, nested, set }).catch((error: unknown) => {
        if (error instanceof UnmatchedError)
          this.#refusals.set(endpoint, { error, inputs, untilMs: clock.monotonicMs() + REPEAT_MS });
        throw error;
      });
    });
  }
}
