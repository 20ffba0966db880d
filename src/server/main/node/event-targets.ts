/** The location of this node's event queues. */
import { join } from 'node:path';

import { SYSTEM_VOLUME } from '../../../shared/format/index.js';

/** The directory in which targets without `queue_dir` keep their queued events and the events that they rejected. */
export const queueFolder = (drive: string | undefined): string | undefined =>
  drive && join(drive, SYSTEM_VOLUME, 'mts', 'events');
