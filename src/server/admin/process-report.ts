/** Measures this process and its machine. Quantities that need /proc are undefined without it. */
import { readdir } from 'node:fs/promises';
import { cpus, freemem, loadavg, totalmem } from 'node:os';
import { internodeTraffic } from '../../shared/net/index.js';
import type { ProcessReport } from './node-report.js';
import { procField, readProc } from './proc.js';

export async function processReport(): Promise<ProcessReport> {
  const [io, limits, status, memory, networks, openFiles] = await Promise.all([
    readProc('self/io'),
    readProc('self/limits'),
    readProc('self/status'),
    readProc('meminfo'),
    readProc('net/dev'),
    readdir('/proc/self/fd').then(
      (names) => names.length,
      () => undefined,
    ),
  ]);
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed } = process.memoryUsage();
  const [load1 = 0, load5 = 0, load15 = 0] = loadavg();
  return {
    cpuSeconds: (user + system) / 1e6,
    residentBytes: rss,
    heapUsedBytes: heapUsed,
    openFiles,
    openFilesMax: limit(limits, 'open files'),
    virtualBytes: procField(status, 'VmSize'),
    virtualBytesMax: limit(limits, 'address space'),
    readBytes: procField(io, 'rchar'),
    writtenBytes: procField(io, 'wchar'),
    deviceReadBytes: procField(io, 'read_bytes'),
    deviceWrittenBytes: procField(io, 'write_bytes'),
    readCalls: procField(io, 'syscr'),
    writeCalls: procField(io, 'syscw'),
    threads: procField(status, 'Threads'),
    cpuCount: cpus().length,
    load: [load1, load5, load15],
    memoryTotalBytes: totalmem(),
    memoryFreeBytes: freemem(),
    memoryAvailableBytes: procField(memory, 'MemAvailable') ?? freemem(),
    internode: internodeTraffic(),
    networks: parseNetworks(networks),
  };
}

/** Sums the reports of a node's processes. Limits and machine-wide values, such as load, come from the first. */
export function sumProcesses([first, ...others]: readonly [ProcessReport, ...ProcessReport[]]): ProcessReport {
  const sum = { ...first };
  const internode = { ...first.internode };
  for (const other of others) {
    for (const name of OF_PROCESS) if (sum[name] !== undefined) sum[name] += other[name] ?? 0;
    for (const name of Object.keys(internode) as (keyof typeof internode)[]) internode[name] += other.internode[name];
  }
  return { ...sum, internode };
}

/**
 * The report of a process that has exited. Its counters, such as CPU time, stay in the node's totals, but it holds no
 * memory, files or threads.
 */
export function endedProcess(last: ProcessReport): ProcessReport {
  return { ...last, residentBytes: 0, virtualBytes: 0, heapUsedBytes: 0, openFiles: 0, threads: 0 };
}

const OF_PROCESS = [
  'cpuSeconds',
  'residentBytes',
  'virtualBytes',
  'heapUsedBytes',
  'openFiles',
  'readBytes',
  'writtenBytes',
  'deviceReadBytes',
  'deviceWrittenBytes',
  'readCalls',
  'writeCalls',
  'threads',
] as const satisfies readonly (keyof ProcessReport)[];

/** The soft limit; Infinity if there is none. */
function limit(limits: string, name: string): number | undefined {
  const value = new RegExp(`^Max ${name}\\s+(\\S+)`, 'm').exec(limits)?.[1];
  if (value === undefined) return undefined;
  return value === 'unlimited' ? Infinity : Number(value);
}

function parseNetworks(text: string): ProcessReport['networks'] {
  return [...text.matchAll(/^\s*(\S+):\s*([\d ]+)$/gm)].map(([, name = '', numbers = '']) => {
    const [receivedBytes = 0, , receiveErrors = 0, , , , , , sentBytes = 0, , sendErrors = 0] = numbers
      .trim()
      .split(/ +/)
      .map(Number);
    return { name, receivedBytes, sentBytes, receiveErrors, sendErrors };
  });
}
