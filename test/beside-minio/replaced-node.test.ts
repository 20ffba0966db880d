// @module-tag exhaustive
import { it } from 'vitest';

import { repairReplacedNode } from '../support/cluster/replaced-node.js';
import { MINIO } from './servers.js';

it(
  'mts commands that are run on a replaced MinIO node repair it without being given an alias or a drive',
  { timeout: 300_000 },
  () => repairReplacedNode(MINIO),
);
