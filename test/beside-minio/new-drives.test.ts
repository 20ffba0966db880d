// @module-tag soak
/** Follows the migration to new drives in docs/migration.md, with MinIO as the old server. */
import { it } from 'vitest';

import { codeBlocks } from '../release/manual.js';
import { followMove } from '../support/backups/guides.js';
import { MINIO } from './servers.js';

it('the migration to new drives keeps everything, including the keys that MinIO does not list', () =>
  followMove(codeBlocks('migration.md', 'Migration to new drives', 4), MINIO));
