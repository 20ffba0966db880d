/** The CPU cores, memory and threads that this process can use, including the limits of its control groups. */
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { dirname, join } from 'node:path';

export interface Resources {
  /** Fractional under a CPU quota. */
  readonly cores: number;
  readonly memoryBytes: number;
  /** Processes and threads; Infinity without a limit. */
  readonly tasks: number;
}

export function availableResources(): Resources {
  const limits = cgroupLimits('/');
  return {
    cores: Math.min(availableParallelism(), limits.cores),
    memoryBytes: Math.min(totalmem(), limits.memoryBytes),
    tasks: limits.tasks,
  };
}

/**
 * The limit on open files: the soft limit, which Node.js has raised to the hard one. Infinity if there is none, and on
 * systems without /proc.
 */
export const openFilesMax = (): number => limit(Number(/^Max open files +(\d+)/m.exec(read('/proc/self/limits'))?.[1]));

/** The lowest limits of the process's cgroups (v1 or v2) and their ancestors. `root` contains `proc` and `sys`. */
export function cgroupLimits(root: string): Resources {
  const lowest = { cores: Infinity, memoryBytes: Infinity, tasks: Infinity };
  for (const line of read(join(root, 'proc/self/cgroup')).split('\n')) {
    const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    if (controllers === undefined || path === undefined) continue;
    // Try the group and each of its ancestors. That also covers a container whose own group is mounted as the root,
    // although /proc shows the group's path on the host.
    for (let group = path; ; group = dirname(group)) {
      const file = (name: string): string => read(join(root, 'sys/fs/cgroup', controllers, group, name));
      const [quota, period] = (file('cpu.max') || `${file('cpu.cfs_quota_us')} ${file('cpu.cfs_period_us')}`).split(
        ' ',
      );
      lowest.cores = Math.min(lowest.cores, limit(Number(quota) / Number(period)));
      for (const name of ['memory.max', 'memory.high', 'memory.limit_in_bytes'])
        lowest.memoryBytes = Math.min(lowest.memoryBytes, limit(Number(file(name))));
      // With cgroup v1, only `memory.stat` shows the memory limit of an ancestor group that is not mounted in the
      // container.
      const inherited = /^hierarchical_memory_limit (\d+)$/m.exec(file('memory.stat'))?.[1];
      lowest.memoryBytes = Math.min(lowest.memoryBytes, limit(Number(inherited)));
      lowest.tasks = Math.min(lowest.tasks, limit(Number(file('pids.max'))));
      if (group === dirname(group)) break;
    }
  }
  return lowest;
}

/** `max`, -1 and a missing file mean no limit. */
const limit = (value: number): number => (value > 0 ? value : Infinity);

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch {
    return '';
  }
}
