/** The jobs of a server that cannot write to its drives. */
import { JobError, type Jobs } from './types.js';

/** `refuse` rejects with the reason. Jobs that are already on the drives are reported by `stored`, if given. */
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
