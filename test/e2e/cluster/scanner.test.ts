// @module-tag system
/** Three nodes with two erasure sets, each of which has a drive on every node. */
import { expect, it } from 'vitest';

import { Admin, JobsClient, type JobDetails } from '../../../src/shared/client/admin/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { makeBucket, put } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

const OBJECTS = 600;
/** An upper bound for the number of keys below `.minio.sys` that a scan also visits. */
const SYSTEM_KEYS = 20;
/** The scan pauses for a long time after about 200 keys of a set. */
const SLOW = { MINIO_SCANNER_IDLE_SPEED: 'on', MINIO_SCANNER_DELAY: '10000', MINIO_SCANNER_MAX_WAIT: '15s' };

it(
  'the scanner divides a scan among the nodes, and resumes it from its saved progress after kill -9',
  { timeout: 300_000 },
  async () => {
    await using cluster = await TestCluster.prepare({
      nodes: 3,
      drivesPerNode: 2,
      env: { MINIO_ERASURE_SET_DRIVE_COUNT: '3' },
    });
    const args = [0, 2, 4, 1, 3, 5].map((index) => cluster.args[index]!);
    const restart = async (machines: readonly number[], env: Record<string, string> = {}): Promise<void> => {
      await Promise.all(cluster.nodes.map((node) => node.end('SIGKILL')));
      for (const machine of machines) cluster.node(machine).launch({ args, env });
      await Promise.all(machines.map((machine) => cluster.node(machine).ready()));
    };
    // The third node is not the preferred scanner of either set, so it reports the progress that the others have saved.
    const { url } = cluster.node(3);
    const s3 = new S3({
      name: 'x',
      url,
      accessKey: ACCESS_KEY,
      secretKey: SECRET_KEY,
      api: 's3v4',
      path: 'on',
      source: '',
    });
    const jobs = new JobsClient(s3);
    const scan = (what: string, isSo: (job: JobDetails) => boolean): Promise<JobDetails> =>
      until(
        async () => {
          const job = await jobs.status('scanner').catch(() => undefined);
          return job !== undefined && isSo(job) && job;
        },
        what,
        { details: () => cluster.output },
      );

    await restart([1, 2, 3], { MINIO_SCANNER_CYCLE: '1h' });
    await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
    const first = await scan('the first cycle ends', ({ state }) => state !== 'running');
    await makeBucket(cluster.node(1), 'test1');
    for (let from = 0; from < OBJECTS; from += 30)
      await Promise.all(Array.from({ length: 30 }, (_, i) => put(cluster.node(1), `key-${from + i}`, 'x')));

    await restart([1, 2, 3], SLOW);
    const saved = await scan(
      'both sets have a checkpoint',
      ({ started, tasks }) => started !== first.started && tasks.every(({ done }) => done.objects > 0),
    );
    expect(saved.state).toBe('running');
    expect(new Set(saved.tasks.map(({ node }) => node)).size).toBe(2);

    await restart([1, 2, 3]);
    const ended = await scan('the cycle ends', ({ state }) => state !== 'running');
    expect(ended).toMatchObject({ started: saved.started, done: { objects: OBJECTS } });
    for await (const { aggregated } of jobs.scanner(
      { count: 1, intervalSeconds: 1, nodes: '' },
      new AbortController().signal,
    ))
      expect(aggregated?.scanner?.life_time_ops?.['ScanObject']).toBeLessThanOrEqual(
        OBJECTS - saved.done.objects + SYSTEM_KEYS,
      );
    await expect
      .poll(async () => (await new Admin(s3).dataUsage()).bucketsUsageInfo?.['test1']?.objectsCount, {
        timeout: 90_000,
      })
      .toBe(OBJECTS);
    s3.transport.close();
  },
);
