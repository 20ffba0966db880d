/** The counters of a node's request workers. Those of ended workers are kept, so that no metric decreases. */
import { endedProcess, sumProcesses, type WorkerReport } from '../../admin/index.js';
import { withLimit } from '../../../shared/base/index.js';
import { endedTraffic, sumTraffic } from '../../s3/index.js';
import { TierReadCounter } from '../../tiers/index.js';
import type { WorkerLink } from './worker-link.js';

export class WorkerReports {
  /** The last report of each running worker. */
  readonly #running = new Map<WorkerLink, WorkerReport>();
  #ended: WorkerReport | undefined;

  get all(): WorkerReport[] {
    return [...this.#running.values(), ...(this.#ended ? [this.#ended] : [])];
  }

  /** Keeps the previous report if the worker does not respond within `limitMs`. */
  update(link: WorkerLink, limitMs: number): Promise<void> {
    const updated = link.call('report').then(
      (report) => this.#running.set(link, report),
      () => undefined,
    );
    return withLimit(updated, limitMs);
  }

  ended(link: WorkerLink): void {
    const last = this.#running.get(link);
    if (last === undefined) return;
    this.#running.delete(link);
    const report = { ...last, traffic: endedTraffic(last.traffic), process: endedProcess(last.process) };
    this.#ended = this.#ended ? sumReports(this.#ended, report) : report;
  }
}

function sumReports(a: WorkerReport, b: WorkerReport): WorkerReport {
  return {
    traffic: sumTraffic([a.traffic, b.traffic]),
    process: sumProcesses([a.process, b.process]),
    kms: {
      answered: a.kms.answered + b.kms.answered,
      refused: a.kms.refused + b.kms.refused,
      failed: a.kms.failed + b.kms.failed,
    },
    tierReads: new TierReadCounter().add(a.tierReads).add(b.tierReads).counts,
  };
}
