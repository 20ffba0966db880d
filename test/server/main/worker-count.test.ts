import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { cgroupLimits, type Resources } from '../../../src/server/main/process/resources.js';
import { defaultWorkerCount } from '../../../src/server/main/workers/worker-count.js';
import { temporaryFolder } from '../../support/folders.js';

const GIB = 1024 ** 3;
const UNLIMITED: Resources = { cores: Infinity, memoryBytes: Infinity, tasks: Infinity };

function limitsOf(membership: string | undefined, files: Readonly<Record<string, string>>): Resources {
  using root = temporaryFolder('cgroup');
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root.toString(), path)), { recursive: true });
    writeFileSync(join(root.toString(), path), `${text}\n`);
  };
  if (membership !== undefined) write('proc/self/cgroup', membership);
  for (const [path, text] of Object.entries(files)) write(`sys/fs/cgroup/${path}`, text);
  return cgroupLimits(root.toString());
}

describe('cgroup limits', () => {
  it('are absent without cgroups, and when every limit is "max"', () => {
    expect(limitsOf(undefined, {})).toEqual(UNLIMITED);
    expect(limitsOf('0::/', { 'cpu.max': 'max 100000', 'memory.max': 'max', 'pids.max': 'max' })).toEqual(UNLIMITED);
  });

  it('are the lowest of the group and its ancestors (v2)', () => {
    const files = {
      'system.slice/cpu.max': '250000 100000',
      'system.slice/memory.max': String(8 * GIB),
      'system.slice/mts.service/cpu.max': '800000 100000',
      'system.slice/mts.service/memory.high': String(2 * GIB),
      'system.slice/mts.service/pids.max': '512',
      'user.slice/cpu.max': '10000 100000',
    };
    expect(limitsOf('0::/system.slice/mts.service', files)).toEqual({ cores: 2.5, memoryBytes: 2 * GIB, tasks: 512 });
  });

  it("are found in a container that has its group mounted as the root, under the host's path (v1)", () => {
    const membership = '5:memory:/docker/abc\n4:cpu,cpuacct:/docker/abc\n1:name=systemd:/docker/abc';
    const files = {
      'cpu,cpuacct/cpu.cfs_quota_us': '400000',
      'cpu,cpuacct/cpu.cfs_period_us': '100000',
      'memory/memory.limit_in_bytes': String(GIB),
    };
    expect(limitsOf(membership, files)).toEqual({ cores: 4, memoryBytes: GIB, tasks: Infinity });
    expect(limitsOf(membership, { ...files, 'cpu,cpuacct/cpu.cfs_quota_us': '-1' }).cores).toBe(Infinity);
  });

  it('include the memory limit of an ancestor that the container cannot see (v1)', () => {
    const files = {
      'memory/memory.limit_in_bytes': '9223372036854771712',
      'memory/memory.stat': `cache 4096\nhierarchical_memory_limit ${GIB}\nhierarchical_memsw_limit ${2 * GIB}`,
    };
    expect(limitsOf('5:memory:/kubepods/pod/abc', files).memoryBytes).toBe(GIB);
  });
});

describe('the default number of request workers', () => {
  it.each([
    { cores: 0.5, gib: 64, drives: 4, tasks: Infinity, count: 1 },
    { cores: 2, gib: 64, drives: 4, tasks: Infinity, count: 1 },
    { cores: 3.9, gib: 64, drives: 4, tasks: Infinity, count: 1 },
    { cores: 4, gib: 4, drives: 4, tasks: Infinity, count: 2 },
    { cores: 16, gib: 64, drives: 16, tasks: Infinity, count: 8 },
    { cores: 256, gib: 512, drives: 16, tasks: Infinity, count: 32 },
    { cores: 64, gib: 1, drives: 4, tasks: Infinity, count: 1 },
    { cores: 64, gib: 4, drives: 4, tasks: Infinity, count: 5 },
    { cores: 64, gib: 16, drives: 60, tasks: Infinity, count: 4 },
    { cores: 64, gib: 256, drives: 4, tasks: 512, count: 3 },
  ])(
    'grows with the cores, and is limited by memory, drives and the task limit: $cores cores, $gib GiB, $drives drives, $tasks tasks',
    ({ cores, gib, drives, tasks, count }) => {
      expect(defaultWorkerCount({ cores, memoryBytes: gib * GIB, tasks }, drives)).toBe(count);
    },
  );
});
