/**
 * The state that the steps of an alignment share. An alignment changes a site that is about to join a site replication,
 * so that its data cannot delete or overwrite that of the sites that are already members.
 */
import type { Joiner, JoinPlan, Sides } from '../../shared/client/index.js';
import type { SiteContext } from '../sites/index.js';
import type { Guard } from '../../engine/cluster/index.js';

export interface Alignment {
  readonly context: SiteContext;
  /** This site. */
  readonly joiner: Joiner;
  readonly members: Sides['members'];
  readonly replicatesExpiry: boolean;
  /** A dry run makes the same decisions, but only records them in the plan. */
  readonly isDryRun: boolean;
  readonly lock: Guard;
  readonly plan: JoinPlan;
  readonly signal: AbortSignal;
}
