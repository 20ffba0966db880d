/** The machine of one node: processor, memory, network. */
import type { NodeReport } from '../node-report.js';
import { single, type Family } from './exposition.js';

export function resourceFamilies({ endpoint, process, drives }: NodeReport): Family[] {
  if (process === undefined) return [];
  const server = { server: endpoint };
  const gauge = (name: string, help: string, value: number, labels = {}): Family =>
    single('gauge', `minio_node_${name}`, help, { ...server, ...labels }, value);
  const used = process.memoryTotalBytes - process.memoryAvailableBytes;
  return [
    gauge('cpu_avg_load1', '1-minute load average.', process.load[0]),
    gauge('cpu_avg_load5', '5-minute load average.', process.load[1]),
    gauge('cpu_avg_load15', '15-minute load average.', process.load[2]),
    gauge(
      'cpu_avg_load1_perc',
      '1-minute load average, as a percentage of the CPU count.',
      (process.load[0] * 100) / Math.max(1, process.cpuCount),
    ),
    gauge('mem_total', 'Total memory of the node, in bytes.', process.memoryTotalBytes),
    gauge('mem_used', 'Used memory, in bytes.', used),
    gauge('mem_used_perc', 'Used memory, as a percentage.', (used * 100) / Math.max(1, process.memoryTotalBytes)),
    gauge('mem_free', 'Free memory, in bytes.', process.memoryFreeBytes),
    gauge('mem_available', 'Available memory, in bytes.', process.memoryAvailableBytes),
    ...process.networks.flatMap(({ name, receivedBytes, sentBytes, receiveErrors, sendErrors }) => [
      gauge('if_rx_bytes', 'Bytes received by the interface.', receivedBytes, { interface: name }),
      gauge('if_tx_bytes', 'Bytes sent by the interface.', sentBytes, { interface: name }),
      gauge('if_rx_errors', 'Number of receive errors on the interface.', receiveErrors, { interface: name }),
      gauge('if_tx_errors', 'Number of transmit errors on the interface.', sendErrors, { interface: name }),
    ]),
    ...drives.flatMap(({ endpoint: drive, space }) =>
      space === undefined
        ? []
        : [
            gauge('drive_used_bytes', 'Used space on the drive, in bytes.', space.usedBytes, { drive }),
            gauge('drive_free_bytes', 'Free space on the drive, in bytes.', space.freeBytes, { drive }),
            gauge('drive_total_bytes', 'Total capacity of the drive, in bytes.', space.totalBytes, { drive }),
          ],
    ),
  ];
}
