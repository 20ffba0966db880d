// @module-tag exhaustive
import { it } from 'vitest';

import { repairReplacedNode } from '../support/cluster/replaced-node.js';
import { MINIO } from './servers.js';

it('repairs a replaced node of MinIO with commands that name neither an alias nor a drive', { timeout: 300_000 }, () =>
  repairReplacedNode(MINIO),
);
