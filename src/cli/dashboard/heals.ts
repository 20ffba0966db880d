/** Heals started from the dashboard: tracked until they finish, and stopped when the dashboard closes. */
import { errorMessage } from '../../shared/base/index.js';
import type { Admin } from '../../shared/client/index.js';
import { loadCluster } from '../operations/index.js';
import { loadHealView } from '../views/index.js';
import type { HealJob, HealTarget } from './state.js';

export class Heals {
  readonly #closed = new AbortController();
  readonly #running = new Set<string>();

  constructor(
    private readonly admin: Admin,
    /** Called on every progress update of a heal. */
    private readonly onChange: (job: HealJob) => void,
  ) {}

  /** Starts a heal and tracks it. Never rejects: a failure is passed to `onChange` in `job.end.failure`. */
  async run(target: HealTarget): Promise<void> {
    const [{ runHeal }, { HealTally }] = await Promise.all([loadCluster(), loadHealView()]);
    const tally = new HealTally();
    const startedMs = Date.now();
    const report = (end: HealJob['end']): void => {
      const { objects, objectsHealed: healed, failed, bytes } = tally;
      if (!this.#closed.signal.aborted) this.onChange({ target, startedMs, objects, healed, failed, bytes, end });
    };
    report(undefined);
    try {
      const location = {
        ...(target.pool !== undefined && { pool: target.pool }),
        ...(target.set !== undefined && { set: target.set }),
      };
      const { items } = await runHeal(
        this.admin,
        target.path,
        { recursive: true, dryRun: false, remove: false, scanMode: 1, ...location },
        { force: false, signal: this.#closed.signal },
      );
      this.#running.add(target.path);
      let step = await items.next();
      for (; step.done !== true; step = await items.next()) {
        for (const item of step.value) tally.add(item);
        report(undefined);
      }
      this.#running.delete(target.path);
      report({ atMs: Date.now(), failure: step.value.detail });
    } catch (error) {
      report({ atMs: Date.now(), failure: errorMessage(error) });
    }
  }

  /** Stops the running heals on the server, where they would otherwise wait for a client to fetch their results. */
  async close(): Promise<void> {
    this.#closed.abort(new Error('closed'));
    await Promise.allSettled([...this.#running].map((path) => this.admin.stopHeal(path)));
    this.#running.clear();
  }
}
