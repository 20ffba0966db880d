/** Registers the kinds of background jobs and the scanner's hooks. Each is imported when it is first needed. */
import type { Store } from '../../store/index.js';
import type { Closing } from '../closing.js';

/** Call it last: jobs stop before the services that they use. */
export function startJobs(store: Store, services: Closing): void {
  store.jobs.open();
  services.defer(() => store.jobs.close());
}
