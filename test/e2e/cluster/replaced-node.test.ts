// @module-tag system
import { it } from 'vitest';

import { repairReplacedNode } from '../../support/cluster/replaced-node.js';

it(
  'mts commands that are run on a replaced node repair it without being given an alias or a drive',
  { timeout: 300_000 },
  () => repairReplacedNode(),
);
