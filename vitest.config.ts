import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import LongestFirst from './test/support/setup/longest-first.js';
import { IS_SOAK, scaled } from './test/support/soak.js';

/** Tests run the built program: the code that users run, with its worker threads. */
const built = [{ find: /^(?:\.\.\/)+(src|commands)\/(.*\.js)$/, replacement: join(import.meta.dirname, 'dist/$1/$2') }];

/**
 * These need an idle machine: in failovers clients retry only twice, a starved client gets less read-ahead, and a
 * starved node misses its pings while the profiler starts.
 */
const timed = [
  'test/e2e/cluster/failures.test.ts',
  'test/e2e/cluster/balanced.test.ts',
  'test/engine/store/transfer-round-trips.test.ts',
  'test/cli/doctor/profile.test.ts',
];

/** CPU-bound and run at the lowest priority: the only file that may run beside the timed ones. */
const seeds = 'test/simulation/seeds.test.ts';

/** Tests with fake timers or of memory pools and heap limits, which need a fresh process with Node.js's defaults. */
const isolated = [
  'test/shared/base/shared-memory.test.ts',
  'test/engine/cluster/locks/lock-group.test.ts',
  'test/engine/content/concurrent-encryption.test.ts',
  'test/shared/net/peer/framing/channel.test.ts',
  'test/cli/operations/mirror/watch.test.ts',
  'test/e2e/mirror-options/mirror-options.test.ts',
  'test/server/s3/access-log/buffer.test.ts',
  'test/server/select/threads.test.ts',
  'test/server/select/memory-limit.test.ts',
  'test/server/main/housekeeping.test.ts',
  'test/engine/store/large-transfers.test.ts',
  'test/engine/store/read/runs.test.ts',
  'test/engine/store/read/shard-race.test.ts',
  'test/engine/store/transfer-memory.test.ts',
  'test/engine/store/write/concurrent-uploads.test.ts',
];

/** These add network interfaces to the machine. Chromium then aborts its requests, so no browser test runs beside them. */
const interfaces = [
  'test/e2e/cluster/partitions.test.ts',
  'test/e2e/cluster/replaced-node.test.ts',
  'test/e2e/default-credentials/other-host.test.ts',
  'test/deploy/helm.test.ts',
];

/** Tests against a real MinIO: `npm run test:minio`. */
const besideMinio = 'test/beside-minio/*.test.ts';

/** Tests of the executable and the packages: `npm run test:release`. They need root and the npm registry. */
const release = 'test/release/*.test.ts';
const withRelease = process.env['MTS_TEST_RELEASE'] !== undefined;

/** Tests often wait for disks, processes and timers, so two extra workers keep the cores busy. */
const maxWorkers = availableParallelism() + 2;

/** These options save CPU time in tests that run servers in their own process. Child processes have V8's defaults. */
const execArgv = [
  // Large heaps are collected less often, and the next file can reuse compiled functions.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  '--no-flush-bytecode',
  // Node.js 20 optimizes functions too early for short tests. Later versions do not have this option.
  ...(parseInt(process.versions.node) === 20 ? ['--interrupt-budget=1000000'] : []),
];

// Tests connect only to loopback. Loading extra CA certificates would triple the startup time of every child process.
if (withRelease && process.env['NODE_EXTRA_CA_CERTS'])
  process.env['npm_config_cafile'] ??= process.env['NODE_EXTRA_CA_CERTS'];
delete process.env['NODE_EXTRA_CA_CERTS'];

// Each request worker takes as long to start as a server, so CI has them in clusters, in the transfer tests and
// in the other tests that ask for them.
process.env['MTS_REQUEST_WORKERS'] ??= IS_SOAK ? '2' : '1';

// A command that is expected to fail would first wait for its server. Tests of outages set their own limit.
process.env['MTS_OUTAGE_SECONDS'] ??= '0';

export default defineConfig({
  resolve: { alias: built },
  test: {
    globalSetup: ['./test/support/setup/build.ts', './test/support/setup/tmpfs.ts', './test/support/setup/unpacked.ts'],
    setupFiles: [
      './test/support/setup/tmpfs-per-file.ts',
      './test/support/setup/equal-bytes.ts',
      './test/support/setup/property-seed.ts',
      './test/support/setup/cheap-servers.ts',
    ],
    pool: 'forks',
    // Files that run in parallel slow each other down, and at soak depth a test does many times its usual work.
    testTimeout: scaled(360_000, 1_800_000),
    hookTimeout: 360_000,
    expect: { poll: { timeout: 60_000 } },
    disableConsoleIntercept: true,
    server: { deps: { external: [/\/dist\/(src|commands)\//] } },
    sequence: { sequencer: LongestFirst },
    tags: [
      { name: 'long', description: 'Too slow for `npm test`; runs in `npm run test:all`.' },
      {
        name: 'system',
        description: 'Needs root, a service, a browser or another language; runs in `npm run test:all`.',
      },
      { name: 'soak', description: 'Tests a feature at greater depth; runs only in `npm run test:soak`.' },
      { name: 'runtimes', description: 'A slow test that `npm run test:runtimes` runs on several Node.js versions.' },
      { name: 'exhaustive', description: 'A test against MinIO that `npm run test:minio` runs only with `--all`.' },
      { name: 'calibration', description: 'Checks a model against MinIO, without mts; fresh seeds leave it out.' },
    ],
    reporters: process.env['CI'] ? ['default', './test/support/setup/closing-line.ts'] : ['default'],
    projects: [
      {
        extends: true,
        // Files share a process, so that the program is not loaded again for each.
        test: {
          name: 'modules',
          include: ['test/**/*.test.{ts,tsx}'],
          exclude: [...timed, ...isolated, ...interfaces, seeds, besideMinio, release],
          isolate: false,
          execArgv,
          maxWorkers,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: { name: 'isolated', include: isolated, maxWorkers, sequence: { groupOrder: 1 } },
      },
      { extends: true, test: { name: 'interfaces', include: interfaces, maxWorkers, sequence: { groupOrder: 5 } } },
      // Two files at once, in the order of the projects' names: the seeds, and beside them one timed file after the other.
      {
        extends: true,
        test: { name: 'seeds', include: [seeds], execArgv, maxWorkers: 2, sequence: { groupOrder: 2 } },
      },
      { extends: true, test: { name: 'timed', include: timed, maxWorkers: 2, sequence: { groupOrder: 2 } } },
      ...(withRelease
        ? [
            {
              extends: true as const,
              test: {
                name: 'release',
                include: [release],
                globalSetup: ['./test/release/setup.ts'],
                maxWorkers: 2,
                sequence: { groupOrder: 4 },
              },
            },
          ]
        : []),
      ...(process.env['MTS_MINIO'] === undefined
        ? []
        : [
            {
              extends: true as const,
              test: {
                name: 'beside-minio',
                include: [besideMinio],
                isolate: false,
                execArgv,
                maxWorkers: maxWorkers - 1,
                sequence: { groupOrder: 3 },
              },
            },
          ]),
    ],
  },
});
