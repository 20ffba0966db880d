import type { Confirmed } from '../../src/shared/base/index.js';

/** Stands in for the user's confirmation in tests that call a destructive step directly. */
export const confirmed = <Subject>(subject: Subject): Confirmed<Subject> => subject as Confirmed<Subject>;
