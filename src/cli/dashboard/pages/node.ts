import { shell } from '../../../shared/base/index.js';
import type { NodeView } from '../../operations/index.js';
import { formatRoughDuration, formatSize, formatTime, type Fact } from '../../views/index.js';
import { memoryPercent } from '../panels/nodes.js';
import { byteRateText } from '../panels/panel.js';
import { pageOf, PERCENT } from './page.js';

function nodeFacts({ state, uptimeMs, cordon, drivesOnline, drivesTotal, version, resources }: NodeView): Fact[] {
  const { memoryTotalBytes, serverMemoryBytes } = resources ?? {};
  return [
    ['State', state === 'online' ? `online for ${formatRoughDuration(uptimeMs)}` : state],
    ['Cordoned', cordon === undefined ? '' : `by ${cordon.by} on ${formatTime(new Date(cordon.since))}`],
    ['Drives', `${drivesOnline} of ${drivesTotal} online`],
    ['Version', version],
    ['Memory', memoryTotalBytes === undefined ? '' : formatSize(memoryTotalBytes)],
    ['Used by mts', serverMemoryBytes === undefined ? '' : formatSize(serverMemoryBytes)],
  ];
}

export const nodePage = pageOf<NodeView>({
  items: ({ cluster }) => cluster?.nodes ?? [],
  idOf: ({ endpoint }) => endpoint,
  title: (endpoint) => `Node ${endpoint}`,
  whenMissing: 'The server no longer reports this node.',
  facts: nodeFacts,
  figures: [
    { name: 'CPU', of: ({ resources }) => resources?.cpuPercent, ...PERCENT, tone: 'warn' },
    { name: 'memory', of: memoryPercent, ...PERCENT, tone: 'accent' },
    { name: 'net in', of: ({ resources }) => resources?.receivedBytesPerSecond, show: byteRateText, tone: 'good' },
    { name: 'net out', of: ({ resources }) => resources?.sentBytesPerSecond, show: byteRateText, tone: 'accent' },
  ],
  history: (node) => ({ node }),
  command: (_, alias) => shell`mts cluster status --all ${alias}`,
  offers: ({ endpoint: name, cordon }) => [
    cordon === undefined
      ? { key: 'c', label: 'cordon', change: { action: 'cordon', name } }
      : { key: 'u', label: 'uncordon', change: { action: 'uncordon', name } },
  ],
});
