/**
 * CPU, memory, network and block device usage of the machine. It is sampled when a report is requested, so an
 * unmonitored server does no work for it. Rates cover the time since the previous sample, or since boot for the first.
 */
import { uptime } from 'node:os';
import { deviceNumbers } from '../../shared/platform/index.js';
import { procField, readProc, type MachineInfo } from './proc.js';

/** Rates over shorter intervals are mostly noise. */
const SAMPLE_INTERVAL_SECONDS = 10;

const CPU_MODES = ['user', 'nice', 'system', 'idle', 'iowait', 'irq', 'softirq', 'steal'] as const;

export type CpuQuantity = Exclude<(typeof CPU_MODES)[number], 'irq' | 'softirq'> | `load${1 | 5 | 15}${'' | '_perc'}`;
export type MemoryQuantity = 'total' | 'used' | 'used_perc' | 'free' | 'available' | 'buffers' | 'cache' | 'shared';
export type InterfaceQuantity = `${'rx' | 'tx'}_${'bytes' | 'errors'}`;

interface Statistics {
  readonly latest: number;
  readonly mean: number;
  readonly maximum: number;
  readonly samples: number;
}

/** Lacks the quantities that the operating system does not provide. */
export type Tracked<Q extends string> = Partial<Record<Q, Statistics>>;

interface IoRates {
  readonly perSecond: number;
  readonly kibPerSecond: number;
  readonly awaitMs: number;
}

export interface ResourceReport {
  readonly cpu: Tracked<CpuQuantity>;
  readonly memory: Tracked<MemoryQuantity>;
  readonly interfaces: readonly { readonly name: string; readonly values: Tracked<InterfaceQuantity> }[];
  /** The block devices that hold the node's drives. */
  readonly devices: readonly {
    readonly deviceId: number;
    readonly reads: IoRates;
    readonly writes: IoRates;
    readonly busyPercent: number;
  }[];
}

/** The contents of /proc/stat, /proc/meminfo and /proc/diskstats at one moment; empty where there is no /proc. */
export interface MachineSample {
  readonly uptimeSeconds: number;
  readonly stat: string;
  readonly meminfo: string;
  readonly diskstats: string;
  readonly process: MachineInfo;
}

export class ResourceMeter {
  #last: { readonly sample: MachineSample; readonly report: ResourceReport } | undefined;

  async report(process: MachineInfo, deviceIds: readonly number[]): Promise<ResourceReport> {
    const [stat, meminfo, diskstats] = await Promise.all([
      readProc('stat'),
      readProc('meminfo'),
      readProc('diskstats'),
    ]);
    return this.add({ uptimeSeconds: uptime(), stat, meminfo, diskstats, process }, deviceIds);
  }

  add(sample: MachineSample, deviceIds: readonly number[]): ResourceReport {
    const last = this.#last;
    const seconds = sample.uptimeSeconds - (last?.sample.uptimeSeconds ?? 0);
    if (last !== undefined && seconds < SAMPLE_INTERVAL_SECONDS) return last.report;
    const before = last?.sample;
    const report = {
      cpu: track(last?.report.cpu, cpuUsage(sample, before)),
      memory: track(last?.report.memory, memoryUsage(sample)),
      interfaces: sample.process.networks.map((network) => {
        const { name } = network;
        const earlier = before?.process.networks.find((other) => other.name === name);
        const perMinute = (field: Exclude<keyof typeof network, 'name'>): number =>
          (Math.max(0, network[field] - (earlier?.[field] ?? 0)) * 60) / seconds;
        const values = track(last?.report.interfaces.find((other) => other.name === name)?.values, {
          rx_bytes: perMinute('receivedBytes'),
          tx_bytes: perMinute('sentBytes'),
          rx_errors: perMinute('receiveErrors'),
          tx_errors: perMinute('sendErrors'),
        });
        return { name, values };
      }),
      devices: [...new Set(deviceIds)].flatMap((deviceId) => deviceUsage(deviceId, sample, before, seconds)),
    };
    this.#last = { sample, report };
    return report;
  }
}

function track<Q extends string>(
  before: Tracked<NoInfer<Q>> | undefined,
  values: Readonly<Record<Q, number | undefined>>,
): Tracked<Q> {
  const tracked: Tracked<Q> = {};
  for (const [name, latest] of Object.entries(values) as [Q, number | undefined][]) {
    if (latest === undefined || !Number.isFinite(latest)) continue;
    const { mean, maximum, samples } = before?.[name] ?? { mean: 0, maximum: 0, samples: 0 };
    tracked[name] = {
      latest,
      mean: mean + (latest - mean) / (samples + 1),
      maximum: Math.max(maximum, latest),
      samples: samples + 1,
    };
  }
  return tracked;
}

/**
 * How much each number on the line that matches `line` has grown from the text `before` to the text `now`. Empty if
 * `now` has no such line.
 */
function increase(line: RegExp, now: string, before = ''): number[] {
  const numbers = (text: string): number[] => line.exec(text)?.[1]?.trim().split(/ +/).map(Number) ?? [];
  const earlier = numbers(before);
  return numbers(now).map((value, index) => Math.max(0, value - (earlier[index] ?? 0)));
}

function cpuUsage({ stat, process }: MachineSample, before?: MachineSample): Record<CpuQuantity, number | undefined> {
  const ticks = increase(/^cpu +(.*)$/m, stat, before?.stat).slice(0, CPU_MODES.length);
  const total = ticks.reduce((sum, count) => sum + count, 0);
  const share = (mode: (typeof CPU_MODES)[number]): number | undefined =>
    total === 0 ? undefined : ((ticks[CPU_MODES.indexOf(mode)] ?? 0) * 100) / total;
  const [load1, load5, load15] = process.load;
  return {
    user: share('user'),
    nice: share('nice'),
    system: share('system'),
    idle: share('idle'),
    iowait: share('iowait'),
    steal: share('steal'),
    load1,
    load5,
    load15,
    load1_perc: (load1 * 100) / process.cpuCount,
    load5_perc: (load5 * 100) / process.cpuCount,
    load15_perc: (load15 * 100) / process.cpuCount,
  };
}

function memoryUsage({ meminfo, process }: MachineSample): Record<MemoryQuantity, number | undefined> {
  const { memoryTotalBytes: total, memoryFreeBytes: free, memoryAvailableBytes: available } = process;
  return {
    total,
    free,
    available,
    used: total - available,
    used_perc: ((total - available) * 100) / total,
    buffers: procField(meminfo, 'Buffers'),
    cache: procField(meminfo, 'Cached'),
    shared: procField(meminfo, 'Shmem'),
  };
}

/** Empty for a file system without a block device, such as tmpfs or NFS. */
function deviceUsage(
  deviceId: number,
  { diskstats }: MachineSample,
  before: MachineSample | undefined,
  seconds: number,
): ResourceReport['devices'] {
  const { major, minor } = deviceNumbers(deviceId);
  const fields = increase(new RegExp(`^ *${major} +${minor} +\\S+ +(.*)$`, 'm'), diskstats, before?.diskstats);
  if (fields.length === 0) return [];
  const rates = ([count = 0, , sectors = 0, ms = 0]: readonly number[]): IoRates => ({
    perSecond: count / seconds,
    kibPerSecond: sectors / 2 / seconds,
    awaitMs: count === 0 ? 0 : ms / count,
  });
  const busyPercent = Math.min(100, (fields[9] ?? 0) / 10 / seconds);
  return [{ deviceId, reads: rates(fields), writes: rates(fields.slice(4)), busyPercent }];
}
