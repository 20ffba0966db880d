/**
 * Servers and clients in a test's own process reuse drive threads, and encrypt admin payloads with PBKDF2 keys instead of
 * Argon2id keys. Both otherwise take longer than most tests. Child processes and the soak suite run unchanged.
 */
import { expect } from 'vitest';
import { DriveThreads } from '../../../src/engine/drive/local/drive-threads.js';
import { sealDefaults } from '../../../src/shared/encoding/sealed-payload.js';
import { startOnKeptThread, startOnOwnThread } from '../doubles/kept-threads.js';
import { IS_SOAK } from '../soak.js';

/** Tests of the threads themselves, and of drives that hang. */
const OWN_THREADS = /\/test\/engine\/drive\/local\/|\/hanging|\/stalls\.|\/start-server\./;

// Test files share a process, so both values are set again for each file.
if (!IS_SOAK) {
  const file = expect.getState().testPath ?? '';
  sealDefaults.kind = file.includes('/shared/encoding/') ? 'argon2id-aes' : 'pbkdf2-aes';
  DriveThreads.prototype.start = OWN_THREADS.test(file) ? startOnOwnThread : startOnKeptThread;
}
