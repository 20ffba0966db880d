// @module-tag long
// @module-tag system
/** mts as a client of a real Ceph RGW. */
import { existsSync } from 'node:fs';
import { describe } from 'vitest';
import { everydayCommands } from '../../support/contracts/everyday-commands.js';
import { startCeph } from '../../support/services/ceph.js';

describe.skipIf(!existsSync('/usr/bin/radosgw'))('Ceph RGW', () =>
  everydayCommands(startCeph, { hasTags: true, hasVersions: true, versionCount: 1005 }),
);
