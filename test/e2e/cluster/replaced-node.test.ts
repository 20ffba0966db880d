// @module-tag system
import { it } from 'vitest';

import { repairReplacedNode } from '../../support/cluster/replaced-node.js';

it('repairs a replaced node with commands that name neither an alias nor a drive', { timeout: 300_000 }, () =>
  repairReplacedNode(),
);
