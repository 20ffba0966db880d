/** The location of this node's event queues. */
import { join } from 'node:path';

import { SYSTEM_VOLUME } from '../../../shared/format/index.js';

/** The directory for the queues and dead letters of targets without `queue_dir`. */
export const queueFolder = (drive: string | undefined): string | undefined =>
  drive && join(drive, SYSTEM_VOLUME, 'mts', 'events');
