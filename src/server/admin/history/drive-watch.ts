/** Records the problems and rebuilds of this node's own drives in the event history. It asks no other node. */
import type { DriveStatus } from '../../../engine/cluster/index.js';
import type { ServerInfo } from '../../../shared/client/admin/types.js';
import type { History } from '../../history/index.js';
import type { AdminContext } from '../context.js';
import { wireDrive } from '../drive-json.js';
import { describeDrive, driveReport, withTrouble } from '../local-report.js';
import { findingsIn } from './findings.js';
import type { OpenProblems } from './open-problems.js';

/** Slow and full drives are found at this interval. A change of a drive's state is evaluated at once. */
const EVALUATION_MS = 10_000;

type Tools = Pick<AdminContext, 'statuses' | 'healing' | 'deployment' | 'clock' | 'nodes'>;

const isOwn = ({ drive }: DriveStatus): boolean => drive?.isLocal !== false;

export class DriveWatch {
  #states = '';
  #evaluatedMs = -Infinity;
  /**
   * Whether each recorded rebuild has finished, by drive ID and start time. A drive still reports its last rebuild long
   * afterwards, so rebuilds that ended before this node started are not recorded.
   */
  readonly #rebuilds = new Map<string, boolean>();
  readonly #startedMs: number;

  constructor(
    private readonly tools: Tools,
    private readonly history: History,
    private readonly problems: OpenProblems,
  ) {
    this.#startedMs = tools.clock.now();
  }

  /** Call it every second. It reads only memory, unless an evaluation is due. */
  async look(): Promise<void> {
    const { statuses, clock } = this.tools;
    const all = statuses();
    const own = all.filter(isOwn);
    const states = own.map((one) => [one.isOnline, one.isHealing, one.condition, one.remark, one.drive?.state]).join();
    if (states === this.#states && clock.monotonicMs() - this.#evaluatedMs < EVALUATION_MS) return;
    [this.#states, this.#evaluatedMs] = [states, clock.monotonicMs()];
    const info = await this.#describe(all);
    const endpoints = new Set(own.map(({ drive, path }) => drive?.endpoint ?? path));
    const findings = findingsIn(info, clock.now()).filter(({ drive }) => drive !== undefined && endpoints.has(drive));
    // Keep a problem open while it cannot be evaluated: a drive that does not respond has no known space, and its error
    // counts are unknown until they have been read from it.
    const drives = new Map(info.servers?.[0]?.drives?.map((drive) => [drive.endpoint, drive]));
    this.problems.update(
      'drives',
      findings.map((facts) => ({ facts })),
      ({ check, subject }) => {
        const drive = drives.get(subject);
        if (check === 'drives' || drive === undefined) return false;
        return (check === 'drive-errors' ? drive.mts?.record : drive.totalspace) === undefined;
      },
    );
    this.problems.endStrays();
    this.#recordRebuilds();
  }

  /**
   * Describes this node's drives for the health checks. A drive counts as slow by comparison with the rest of its
   * erasure set, so the set's remote drives are included, from what this node already knows of them.
   */
  async #describe(all: readonly DriveStatus[]): Promise<ServerInfo> {
    const { healing, deployment, nodes } = this.tools;
    const setOf = ({ poolIndex, setIndex }: DriveStatus): string => `${poolIndex} ${setIndex}`;
    const sets = new Set(all.filter(isOwn).map(setOf));
    const troubles = new Map(healing.problems().map((problem) => [problem.driveId, problem]));
    const reports = await Promise.all(
      all
        .filter((status) => sets.has(setOf(status)))
        // Do not query an offline drive. The query could find it online again, and its short outage would get no entry.
        .map(async (status) => (isOwn(status) && status.isOnline ? driveReport(status) : describeDrive(status))),
    );
    const drives = reports.map((drive) =>
      wireDrive(withTrouble(drive, troubles.get(drive.id)), { withMetrics: false, heal: undefined }),
    );
    const backend = {
      totalSets: deployment.pools.map((pool) => pool.sets.length),
      totalDrivesPerSet: deployment.pools.map((pool) => pool.sets[0]?.size ?? 0),
    };
    return { mode: 'online', backend, servers: [{ endpoint: nodes.self, state: 'online', drives }] } as ServerInfo;
  }

  #recordRebuilds(): void {
    const { healing, nodes } = this.tools;
    for (const { job, driveId, endpoint, startedMs, lastUpdateMs, isFinished } of healing.driveHeals()) {
      const run = `${driveId} ${startedMs}`;
      const isOld = isFinished && lastUpdateMs < this.#startedMs && !this.#rebuilds.has(run);
      if (job === undefined || isOld || this.#rebuilds.get(run) === isFinished) continue;
      this.#rebuilds.set(run, isFinished);
      this.history.job(run, job, { drive: endpoint, node: nodes.self });
    }
  }
}
