/** The store's interface for disk space. */
import type { ReclaimOptions, ReclaimResult, SpaceReport } from '../../../shared/space/index.js';

export interface Space {
  /** As the scanner last counted it. It reads no drive. */
  report(): SpaceReport;
  /**
   * Removes MinIO's leftovers and caches, and moves data that no xl.meta refers to into the quarantine. Failures of
   * drives are part of the result.
   */
  reclaim(options: ReclaimOptions, signal: AbortSignal): Promise<ReclaimResult>;
}
