/** Registers the kinds of background jobs and the scanner's hooks. Each is imported when it is first needed. */
import type { Store, Tiers } from '../../store/index.js';
import { loadRecallJob } from '../../tiers/index.js';
import type { Closing } from '../closing.js';

/** Call it last: jobs stop before the services that they use. */
export function startJobs(store: Store, services: Closing, tiers: Tiers): void {
  store.jobs.register('tier-recall', async () => (await loadRecallJob()).recallJob(store, tiers));
  store.tiering.start();
  services.defer(() => store.tiering.close());
  store.jobs.open();
  services.defer(() => store.jobs.close());
}
