/** What the checks report. */
import { HEALTH_CHECKS, type Check } from '../../shared/health/status/checks/list.js';

export type { Check };
export const CHECKS = HEALTH_CHECKS.map(({ code }) => code);

/** `critical`: data is unavailable or exposed, or soon will be. `unknown`: the check could not run. */
export type Severity = 'critical' | 'warning' | 'unknown';

export interface Finding {
  readonly check: Check;
  readonly severity: Severity;
  /** The node, drive, bucket or job. */
  readonly subject: string;
  readonly problem: string;
  /** What to do, as a sentence. */
  readonly advice: string;
  /** A shell command that fixes the problem, or leads to its cause if no command can. */
  readonly command: string;
}

export { shell } from '../../shared/base/index.js';
