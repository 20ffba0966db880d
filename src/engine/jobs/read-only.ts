/** The jobs of a server that cannot write to its drives. */
import { JobError, type Jobs } from './types.js';

/**
 * Starting, canceling and resuming a job call `refuse`, which must reject with the reason why the server cannot write.
 * Queries go to `stored`, which reads the jobs on the drives; without `stored`, there are no jobs.
 */
export function readOnlyJobs(refuse: () => Promise<never>, stored?: Jobs): Jobs {
  const missing = (id: string): Promise<never> =>
    Promise.reject(new JobError('job-not-found', `There is no job with the ID ${JSON.stringify(id)}`));
  return {
    register: () => undefined,
    start: refuse,
    cancel: refuse,
    resume: refuse,
    list: async (filter) => (await stored?.list(filter)) ?? [],
    status: (id) => stored?.status(id) ?? missing(id),
    params: (id) => stored?.params(id) ?? missing(id),
    open: () => undefined,
    wake: () => undefined,
    close: () => Promise.resolve(),
  };
}
