/** Applies changes of storage class parity, which take effect for the next object. */
import { UsageError, type Log } from '../../../shared/base/index.js';
import type { OpenedDeployment } from '../../../engine/cluster/index.js';
import type { ServedSettings } from './served-settings.js';

export function followClasses(served: ServedSettings, { setClasses }: OpenedDeployment, log: Log): void {
  served.follow((settings) => {
    try {
      setClasses({
        standard: settings.chosen('storage_class.standard'),
        reduced: settings.chosen('storage_class.rrs'),
      });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      log.warn(`the storage classes were not changed: ${error.message}`);
    }
  });
}
