/** The store's interface for disk space. */
import type { ReclaimOptions, ReclaimResult, SpaceReport } from '../../../shared/space/index.js';

export interface Space {
  /** The disk space as the scanner last counted it. No drive is read. */
  report(): SpaceReport;
  /**
   * Removes the temporary files and caches that MinIO has left behind, and moves data that no xl.meta refers to into
   * the quarantine. A drive's failure is reported in the result, not thrown.
   */
  reclaim(options: ReclaimOptions, signal: AbortSignal): Promise<ReclaimResult>;
}
