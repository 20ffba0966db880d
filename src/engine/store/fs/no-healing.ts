/** No-op healing for a read-only drive that has no other drives to heal from. */
import { StorageError } from '../../../shared/base/index.js';
import type { Healing } from '../heal/types.js';

const reject = (): Promise<never> =>
  Promise.reject(new StorageError('store-read-only', 'Healing is not supported on a drive without erasure coding'));

export const NO_HEALING: Healing = {
  // eslint-disable-next-line @typescript-eslint/require-await -- nothing is ever healed
  async *heal() {
    return;
  },
  driveHeals: () => [],
  problems: () => [],
  background: () => ({ itemsHealed: 0, bytesHealed: 0, itemsFailed: 0, queued: 0, failures: [] }),
  scanner: () => ({
    isLeader: false,
    isRunning: false,
    cycle: 0,
    startedMs: undefined,
    finishedMs: undefined,
    bucket: '',
    scanned: 0,
    checked: 0,
  }),
  scannerJob: () => Promise.resolve(undefined),
  wakeScanner: () => undefined,
  usage: () => ({ lastUpdateMs: undefined, buckets: new Map() }),
  storedParity: () => ({ lowest: 0 }),
  recordParity: () => Promise.resolve(),
  journal: () => Promise.resolve([]),
  space: {
    report: () => ({
      drives: 1,
      uncounted: [{ drive: 'the drive', reason: 'it stores objects as plain files; use du' }],
    }),
    reclaim: reject,
  },
  quarantine: {
    dropped: () => Promise.resolve({ count: 0, example: '' }),
    list: () => Promise.resolve([]),
    restore: reject,
    empty: () => Promise.resolve(0),
  },
  losses: {
    list: () => Promise.resolve({ versions: [] }),
    summary: () => Promise.resolve({ count: 0, first: [], countedMs: Date.now() }),
    unsaved: () => [],
    acknowledge: reject,
  },
  start: () => undefined,
  close: () => Promise.resolve(),
};
