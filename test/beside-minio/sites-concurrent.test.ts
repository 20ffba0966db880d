/** Revocations on one site, while the other site is disconnected and changes another part of the same identity. */
import { it } from 'vitest';

import { revocationsSurvive } from '../support/sites/concurrent-revocations.js';
import { MINIO } from './servers.js';

it('keeps the revocations of mts and of MinIO when the other changes the same identities later', () =>
  revocationsSurvive(MINIO));
