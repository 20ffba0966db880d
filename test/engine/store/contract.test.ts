import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { openFsStore } from '../../../src/engine/store/fs/open.js';
import { describeReads, describeStore, OBJECTS } from '../../support/contracts/store.js';
import { MemoryStore } from '../../support/doubles/memory-store.js';
import { FreshDeployment, storeOver } from '../../support/drives/deployment.js';

describeStore('The erasure store', () => {
  const fresh = new FreshDeployment(4);
  const store = storeOver(fresh);
  return Promise.resolve({
    store,
    close: async () => {
      await store.idle();
      await fresh[Symbol.asyncDispose]();
    },
  });
});

describeStore('The store in memory', () =>
  Promise.resolve({ store: new MemoryStore(), close: () => Promise.resolve() }),
);

describeReads('A drive without erasure coding', () => {
  const root = mkdtempSync(join(tmpdir(), 'mts-test-fs-'));
  // As if an operator had copied the files onto the drive.
  for (const [key, bytes] of Object.entries(OBJECTS)) {
    mkdirSync(dirname(join(root, 'photos', key)), { recursive: true });
    writeFileSync(join(root, 'photos', key), bytes);
  }
  return Promise.resolve({
    store: openFsStore(root, 'a test'),
    close: () => {
      rmSync(root, { recursive: true });
      return Promise.resolve();
    },
  });
});
