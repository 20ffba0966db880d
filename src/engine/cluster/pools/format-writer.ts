/** Writes format.json: formats the drives of a new pool and upgrades the format.json of old MinIO releases. */
import { assert, errorMessage, UsageError } from '../../../shared/base/index.js';
import {
  formatDrive,
  keepOldFormat,
  refuseHiding,
  removeFormat,
  restoreOldFormat,
  rewriteFormat,
} from '../identity/drive-format.js';
import type { PoolFormat } from '../identity/pool-format.js';
import type { DrivePlan } from '../identity/slot-plan.js';
import { isOwn, type PoolLayout } from '../layout/endpoints.js';
import type { OpenDrives } from './open-drives.js';
import type { PoolContext } from './pool-context.js';

export class FormatWriter {
  constructor(
    private readonly index: number,
    private readonly layout: PoolLayout,
    private readonly drives: OpenDrives,
    private readonly context: PoolContext,
  ) {}

  /**
   * Upgrades an old MinIO release's format.json on all of this node's available drives, or on none. A crash midway
   * leaves some drives with the old file and some with the new one, but both describe the same pool. Returns true if
   * any file was upgraded.
   */
  async migrate(
    plans: readonly (readonly [position: number, plan: DrivePlan])[],
    format: PoolFormat,
  ): Promise<boolean> {
    const old = plans.flatMap(([position, plan]) =>
      plan.oldGeneration !== undefined && isOwn(this.layout.drives[position]) ? [{ plan, position }] : [],
    );
    const [first] = old;
    if (first === undefined) return false;
    const written: number[] = [];
    try {
      for (const { position } of old) await this.drives.withFresh(position, keepOldFormat);
      for (const { plan, position } of old) {
        written.push(position);
        await this.drives.withFresh(position, (drive) => rewriteFormat(drive, format, idOf(plan, format)));
      }
    } catch (error) {
      await Promise.allSettled(written.map((position) => this.drives.withFresh(position, restoreOldFormat)));
      throw new UsageError(
        `format.json on the drives of "${this.layout.commandLine}" (${first.plan.oldGeneration ?? ''}) cannot ` +
          `be upgraded: ${errorMessage(error)}`,
        'no drive was left with the new format; make the drives writable, or start with --read-only',
      );
    }
    this.context.log.warn(
      `format.json on ${old.length} drive${old.length === 1 ? '' : 's'} (${first.plan.oldGeneration ?? ''}) ` +
        'was upgraded; each drive keeps the old file as .minio.sys/mts/format.json.before',
      { pool: this.index + 1, deployment: format.deploymentId },
    );
    return true;
  }

  /** Formats all drives of a new pool, or none. */
  async formatNew(deploymentId: string): Promise<PoolFormat> {
    const { layout, context } = this;
    const drives = this.drives.all;
    const ids = layout.drives.map(() => context.random.uuid());
    const sets = Array.from({ length: ids.length / layout.setSize }, (_, index) =>
      ids.slice(index * layout.setSize, (index + 1) * layout.setSize),
    );
    const format: PoolFormat = { isSingle: ids.length === 1, deploymentId, sets, algorithm: 'SIPMOD+PARITY' };
    await refuseHiding(drives, format);
    const outcomes = await Promise.allSettled(
      drives.map((drive, position) => formatDrive(drive, format, ids[position] ?? '')),
    );
    const failed = outcomes.findIndex((outcome) => outcome.status === 'rejected');
    if (failed >= 0) {
      await Promise.all(
        drives.filter((_, position) => outcomes[position]?.status === 'fulfilled').map((drive) => removeFormat(drive)),
      );
      const outcome = outcomes[failed];
      const reason: unknown = outcome?.status === 'rejected' ? outcome.reason : undefined;
      throw new UsageError(
        `drive ${layout.drives[failed]?.name ?? ''} cannot be formatted: ` + `${errorMessage(reason)}`,
        'specify directories that this user can write to; no drive was left formatted',
      );
    }
    const counts = `${sets.length} set${sets.length === 1 ? '' : 's'} of ${layout.setSize} drive${layout.setSize === 1 ? '' : 's'}`;
    context.log.info(`formatted pool ${this.index + 1}: ${counts}`, { pool: this.index + 1, deployment: deploymentId });
    return format;
  }
}

function idOf({ slotPosition }: DrivePlan, { sets }: PoolFormat): string {
  const id = slotPosition === undefined ? undefined : sets[slotPosition.setIndex]?.[slotPosition.slot];
  assert(id !== undefined, 'a drive with an identity has a slot');
  return id;
}
