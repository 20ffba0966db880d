/** What the steps of an alignment share. */
import type { Joiner, JoinPlan, Sides } from '../../shared/client/index.js';
import type { SiteContext } from '../sites/index.js';
import type { Guard } from '../../engine/cluster/index.js';

export interface Alignment {
  readonly context: SiteContext;
  /** This site. */
  readonly joiner: Joiner;
  readonly members: Sides['members'];
  readonly replicatesExpiry: boolean;
  /** A dry run makes the same decisions, and only notes them. */
  readonly isDryRun: boolean;
  readonly lock: Guard;
  readonly plan: JoinPlan;
  readonly signal: AbortSignal;
}
