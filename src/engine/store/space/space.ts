/** The disk space of a deployment. */
import { spaceReport } from '../../../shared/space/index.js';
import { allSets } from '../../cluster/index.js';
import type { Activity } from '../activity.js';
import { inUse, type StoreContext } from '../context.js';
import type { Inventory } from '../scan/inventory.js';
import { nothingCounted, slotName } from '../scan/space-count.js';
import type { Space } from './types.js';

export function storeSpace(context: StoreContext, inventory: Inventory, activity: Activity): Space {
  return {
    report() {
      const nowMs = context.clock.now();
      let oldestMs = nowMs;
      const counts = allSets(inUse(context)).map((set) => {
        const counted = inventory.of(set);
        const reason = 'the scanner has not counted it yet';
        if (counted?.space === undefined)
          return nothingCounted(set.drives.map((_, slot) => ({ drive: slotName(set, slot), reason })));
        oldestMs = Math.min(oldestMs, counted.countedMs);
        return counted.space;
      });
      return spaceReport(counts, oldestMs, nowMs);
    },
    async reclaim(options, signal) {
      const { Reclaim } = await import('./reclaim.js');
      try {
        return await new Reclaim(context, options, signal).run();
      } finally {
        // Record a change, because the scanner would otherwise not count the space again soon.
        if (!options.isDryRun) activity.change();
      }
    },
  };
}
