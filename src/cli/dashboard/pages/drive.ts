import { shell } from '../../../shared/base/index.js';
import { allDrives, driveName } from '../../../shared/health/status/checks/subjects.js';
import type { DriveView } from '../../operations/index.js';
import { driveFacts, errorCount, formatCallTime, formatSize } from '../../views/index.js';
import { pageOf, PERCENT } from './page.js';

export const drivePage = pageOf<DriveView>({
  items: ({ cluster }) => (cluster === undefined ? [] : allDrives(cluster)),
  idOf: ({ endpoint }) => endpoint,
  title: (endpoint) => `Drive ${driveName({ endpoint })}`,
  whenMissing: 'The server no longer reports this drive.',
  facts: driveFacts,
  figures: [
    { name: 'rebuilt', of: ({ healing }) => healing?.percent, ...PERCENT, tone: 'good' },
    { name: 'latency', of: ({ latencyMs }) => latencyMs, show: formatCallTime, tone: 'warn' },
    { name: 'used', of: ({ usedBytes }) => usedBytes, show: formatSize, tone: 'accent' },
    { name: 'errors', of: (drive) => errorCount(drive) || undefined, show: String, tone: 'bad' },
  ],
  history: (drive) => ({ drive }),
  command: (endpoint, alias) => shell`mts drive info ${alias} ${driveName({ endpoint })}`,
  offers: (drive) => [
    drive.takenOffline === undefined
      ? { key: 'd', label: 'take offline', change: { action: 'offline', name: driveName(drive) } }
      : { key: 'u', label: 'bring online', change: { action: 'online', name: driveName(drive) } },
  ],
});
