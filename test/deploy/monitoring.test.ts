// @module-tag system
/**
 * Real Prometheus watches three nodes with the shipped configuration, at short intervals and without the rules' `for`
 * delays. The tests run in order: each causes the condition of an alert that was not firing before.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

import { Admin } from '../../src/shared/client/admin/admin.js';
import { S3 } from '../../src/shared/client/s3.js';
import { HEALTH_CHECKS } from '../../src/shared/health/status/checks/list.js';
import { API_KEY, KesServer } from '../support/doubles/kes-server.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { ServiceProcess, type ServiceCommand } from '../support/services/service-process.js';
import { one } from '../support/fixtures/test-certificates.js';
import { reservePort } from '../support/ports.js';

const POLL = { timeout: 100_000, interval: 250 };
const shipped = (name: string): string => readFileSync(join(import.meta.dirname, '../../deploy', name), 'utf8');

class Prometheus extends ServiceProcess {
  protected readonly command: ServiceCommand = {
    program: 'prometheus',
    args: ['--config.file=quick.yml', '--storage.tsdb.path=data', `--web.listen-address=127.0.0.1:${this.port}`],
  };

  protected override async isUp(): Promise<boolean> {
    return (await fetch(`http://127.0.0.1:${this.port}/-/ready`).catch(() => undefined))?.ok === true;
  }

  configure(target: string, token: string): void {
    const config = shipped('prometheus.yml').replaceAll('localhost:9000', target);
    const files = {
      'mts.token': token,
      'prometheus.yml': config,
      'alerts.yml': shipped('alerts.yml'),
      'quick.yml': config
        .replace('scrape_interval: 30s', 'scrape_interval: 2s')
        .replace('30s', '500ms')
        .replace('- alerts', '- quick-alerts'),
      'quick-alerts.yml': shipped('alerts.yml').replaceAll(/^ +for: .*\n/gm, ''),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.folder, name), text);
  }

  async query(query: string): Promise<{ metric: Record<string, string>; value: [number, string] }[]> {
    const response = await fetch(
      `http://127.0.0.1:${this.port}/api/v1/query?${String(new URLSearchParams({ query }))}`,
    );
    const { data, error } = (await response.json()) as { data: { result: [] }; error?: string };
    if (error !== undefined) throw new Error(`${query}: ${error}`);
    return data.result;
  }
}

const folder = temporaryFolder('monitoring');
/** A file system of its own, whose size the tests control. */
const drives = join(String(folder), 'drives');
let nodes: ServerProcess[] = [];
let kes: KesServer;
let prometheus: Prometheus;
let token: string;
let webhookStatus = 200;
const webhook = createServer((request, response) =>
  request.resume().on('end', () => response.writeHead(webhookStatus).end()),
);

const url = (path: string): string => `${nodes[0]?.url}/${path}`;
async function put(path: string, size: number, headers = {}): Promise<number> {
  const response = await fetch(url(path), { method: 'PUT', body: Buffer.alloc(size, 1), headers });
  await response.arrayBuffer();
  return response.status;
}

beforeAll(async () => {
  mkdirSync(drives);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4g,nr_inodes=1m', 'tmpfs', drives]);
  kes = await KesServer.start();
  writeFileSync(join(String(folder), 'ca.crt'), one.cert);
  const webhookPort = await reservePort();
  await once(webhook.listen(webhookPort, '127.0.0.1'), 'listening');
  const ports = [await reservePort(), await reservePort(), await reservePort()];
  const layout = [0, 0, 1, 2].map((node, index) => `http://127.0.0.1:${ports[node]}${drives}/d${index}`);
  const env = {
    MINIO_CI_CD: 'on',
    MINIO_SCANNER_SPEED: 'fastest',
    MINIO_DEFAULT_BUCKETS: 'data:public,small:public',
    MINIO_KMS_KES_ENDPOINT: kes.url,
    MINIO_KMS_KES_API_KEY: API_KEY,
    MINIO_KMS_KES_KEY_NAME: 'key',
    MINIO_KMS_KES_CAPATH: join(String(folder), 'ca.crt'),
    MINIO_NOTIFY_WEBHOOK_ENABLE_hook: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: `http://127.0.0.1:${webhookPort}/`,
    MINIO_NOTIFY_WEBHOOK_QUEUE_LIMIT_hook: '3',
  };
  kes.keys.set('key', Buffer.alloc(32, 7));
  nodes = await Promise.all(ports.map((port) => ServerProcess.start(layout, env, { port })));
  const keys = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  token = new Admin(new S3({ name: 'x', url: url(''), ...keys, api: 's3v4', path: 'auto', source: '' })).metricsToken();
  prometheus = new Prometheus('prometheus', await reservePort());
  prometheus.configure(`127.0.0.1:${ports[0]}`, token);
  await prometheus.listen();
  for (const bucket of ['data', 'small'])
    await vi.waitUntil(async () => (await put(`${bucket}/first`, 1)) === 200, POLL);
  await Promise.all([
    nodes[0]?.mts('quota', 'set', 'srv/small', '--size', '1000'),
    nodes[0]?.mts('event', 'add', 'srv/data', 'arn:minio:sqs::hook:webhook', '--event', 'put', '--prefix', 'events/'),
  ]);
});
afterAll(async () => {
  await Promise.all([prometheus, kes, ...nodes].map(async (service) => service[Symbol.asyncDispose]()));
  webhook.close().closeAllConnections();
  execFileSync('umount', ['-l', drives]);
  folder[Symbol.dispose]();
});

const firing = async (): Promise<string[]> =>
  (await prometheus.query('ALERTS{alertstate="firing"}')).map(({ metric }) =>
    [metric['alertname'], metric['check']].filter(Boolean).join(' '),
  );

const tested: string[] = [];

/** @param repeated runs until the alerts fire */
function fires(alerts: readonly string[], when: string, cause: () => unknown, repeated?: () => unknown): void {
  tested.push(...alerts.map((alert) => alert.split(' ')[0]!));
  it(`Prometheus fires the alerts for a real fault, and not before it: ${alerts.join(', ')} (${when})`, async () => {
    const active = async (): Promise<string[]> => {
      const all = await firing();
      return alerts.filter((alert) => all.includes(alert));
    };
    await expect.poll(active, POLL).toEqual([]);
    await cause();
    await expect.poll(async () => (await repeated?.(), active()), POLL).toEqual(alerts);
  });
}

it('promtool accepts the configuration, the rules and every endpoint', async () => {
  execFileSync('promtool', ['check', 'config', join(prometheus.folder, 'prometheus.yml')], { stdio: 'pipe' });
  const v2 = ['cluster', 'node', 'bucket', 'resource'].map((name) => `v2/metrics/${name}`);
  for (const path of [...v2, 'metrics/v3', 'metrics/v3/bucket/api/data']) {
    const input = await (await fetch(url(`minio/${path}`), { headers: { authorization: `Bearer ${token}` } })).text();
    const { status, stderr } = spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' });
    // promtool exits with 3 if it only has advice on metric names. That is accepted, because the names are MinIO's.
    expect([0, 3], stderr).toContain(status);
    expect(input).toContain('# TYPE minio_');
  }
});

it('a healthy cluster fills every panel of the dashboard and fires no alert', async () => {
  const { panels } = JSON.parse(shipped('grafana-dashboard.json')) as { panels: { targets?: { expr: string }[] }[] };
  const queries = panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replaceAll('$job', 'minio-job.*').replaceAll('$__rate_interval', '5m'));
  const unfilled = async (): Promise<string[]> => {
    await put('data/traffic', 10);
    const results = await Promise.all(queries.map((query) => prometheus.query(query)));
    return queries.filter((_, index) => !results[index]?.some(({ value }) => value[1] !== 'NaN'));
  };
  await expect.poll(unfilled, { ...POLL, interval: 1000 }).toEqual([]);
  await expect.poll(firing, POLL).toEqual([]);
  for (const name of ['mts_drive_writable', 'mts_drive_missed_writes', 'mts_drive_rebuilding'])
    await expect.poll(() => prometheus.query(name), POLL).toHaveLength(4);
  await expect.poll(() => prometheus.query('mts_node_broken_links == 0'), POLL).toHaveLength(3);
  for (const name of ['minio_inter_node_traffic_sent_bytes', 'minio_inter_node_traffic_received_bytes'])
    await expect.poll(() => prometheus.query(`${name} > 0`), POLL).toHaveLength(3);
});

fires(['MtsBucketQuotaNearlyReached'], 'a bucket is 95% full', () => put('small/large', 950));

let eventCount = 0;
const causeEvent = (): Promise<number> => put(`data/events/${eventCount++}`, 1);

fires(['MtsCheckWarning queues'], 'the webhook rejects an event', () => ((webhookStatus = 400), causeEvent()));

fires(
  ['MtsEventsDropped'],
  'the webhook is down until its queue overflows',
  () => webhook.close().closeAllConnections(),
  causeEvent,
);

fires(
  ['MtsHealingFailed', 'MtsVersionsLost', 'MtsCheckCritical unreadable-objects'],
  'more shards are corrupted than parity can repair',
  async () => {
    await put('data/corrupted', 1024 * 1024);
    const parts = (): string[] =>
      ['d0', 'd1', 'd2', 'd3'].flatMap((drive) => {
        const directory = join(drives, drive, 'data/corrupted');
        const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
        return names.filter((name) => name.endsWith('part.1')).map((name) => join(directory, name));
      });
    await expect.poll(parts, POLL).toHaveLength(4);
    for (const part of parts().slice(1)) writeFileSync(part, readFileSync(part).fill(0, 100, 200));
  },
  async () => {
    await fetch(url('data/corrupted'))
      .then((response) => response.arrayBuffer())
      .catch(() => undefined);
    // Keeps the failed reads below the threshold of MtsServerErrors.
    await Promise.all(Array.from({ length: 40 }, () => fetch(url('data/first'), { method: 'HEAD' })));
  },
);

fires(
  ['MtsCheckCritical kms', 'MtsServerErrors'],
  'encrypted uploads fail without the KMS',
  () => kes.stop(),
  () =>
    Promise.all(Array.from({ length: 20 }, () => put('data/secret', 1, { 'x-amz-server-side-encryption': 'AES256' }))),
);

fires(['MtsCheckWarning space', 'MtsCheckWarning inodes'], 'the file system is 95% full', () => {
  execFileSync('fallocate', ['-l', '64m', join(drives, 'filler')]);
  for (let index = 0; index < 4000; index++) writeFileSync(join(drives, `filler-${index}`), '');
  const { blocks, bfree, bsize, files, ffree } = statfsSync(drives);
  const [size, inodes] = [(blocks - bfree) * bsize, files - ffree].map((used) => Math.ceil(used / 0.95));
  execFileSync('mount', ['-o', `remount,size=${size},nr_inodes=${inodes}`, drives]);
});

fires(['MtsCheckCritical nodes', 'MtsNoDriveTolerance'], 'a node dies', () => nodes[2]?.end('SIGKILL'));
fires(['MtsWriteQuorumLost', 'MtsCheckCritical quorum'], 'a second node dies', () => nodes[1]?.end('SIGKILL'));
fires(['MtsScrapeFailing'], 'the last node dies', () => nodes[0]?.end('SIGKILL'));

/** These need hours, or faults that would disturb the other tests, so promtool evaluates them on recorded series. */
const RECORDED = [
  ['MtsMissedWritesNotHealed', 'mts_drive_missed_writes', '7x1500', '0x1440 7x60'],
  ['MtsRebuildNotFinished', 'mts_drive_rebuilding', '1x1500', '0x100 1x1400'],
  ['MtsRebuildStalled', 'mts_drive_rebuild_versions_done', '0+9x1400 12600x100', '0+9x1500'],
] as const;
tested.push(...RECORDED.map(([alert]) => alert));

it(
  'the alerts about lasting faults fire for a day of faulty metrics, and not for ordinary ones',
  { tags: ['soak'] },
  () => {
    const tests = RECORDED.flatMap(([alert, metric, faulty, ordinary]) =>
      [faulty, ordinary].map((values) => ({
        interval: '1m',
        input_series: Object.entries({ mts_drive_rebuilding: '1x1500', [metric]: values }).map(([name, series]) => ({
          series: `${name}{job="j",server="s",drive="d"}`,
          values: series,
        })),
        promql_expr_test: [
          {
            expr: `count(ALERTS{alertname="${alert}",alertstate="firing"})`,
            eval_time: '1490m',
            exp_samples: values === faulty ? [{ labels: '{}', value: 1 }] : [],
          },
        ],
      })),
    );
    expect(ruleFailures(tests, '5m')).toBe('');
  },
);

it('every health check of the server raises an alert if it keeps failing, and a lost version raises one at once', () => {
  const checks = HEALTH_CHECKS.filter(({ evaluate }) => evaluate !== undefined).flatMap((row) =>
    (['warning', 'critical'] as const).flatMap((severity) =>
      row[severity] === undefined ? [] : `check="${row.code}",severity="${severity}"`,
    ),
  );
  const alertsAt = (time: string, labels: readonly string[]): object => ({
    expr: 'count by (check, severity) (ALERTS{alertstate="firing"})',
    eval_time: time,
    exp_samples: labels.map((one) => ({ labels: `{${one}}`, value: 1 })),
  });
  const tests = [
    {
      interval: '1m',
      input_series: checks.map((labels) => ({ series: `mts_health_check{job="j",${labels}}`, values: '1x20 0x5' })),
      promql_expr_test: [alertsAt('1m', []), alertsAt('20m', checks), alertsAt('25m', [])],
    },
    {
      interval: '1m',
      input_series: [{ series: 'mts_cluster_lost_versions{job="j"}', values: '0 1' }],
      promql_expr_test: [alertsAt('0m', []), alertsAt('1m', ['severity="critical"'])],
    },
  ];
  expect(ruleFailures(tests, '1m')).toBe('');
});

it('an erasure set that tolerates no further drive failure raises no alert while one of its nodes is cordoned, but a lost write quorum does', () => {
  const series = {
    mts_erasure_set_write_tolerance: '0x40',
    mts_erasure_set_degraded: '1x40',
    mts_erasure_set_in_maintenance: '1x20 0x20',
    minio_cluster_health_erasure_set_status: '1x10 0x5 1x25',
  };
  const alertsAt = (time: string, names: readonly string[]): object => ({
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: time,
    exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  });
  const test = {
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({
      series: `${name}{job="j",pool="0",set="0"}`,
      values,
    })),
    promql_expr_test: [
      alertsAt('9m', []),
      alertsAt('15m', ['MtsWriteQuorumLost']),
      alertsAt('30m', ['MtsNoDriveTolerance']),
    ],
  };
  expect(ruleFailures([test], '1m')).toBe('');
});

/** Runs `promtool test rules` on the shipped alerts. */
function ruleFailures(tests: readonly object[], interval: string): string {
  const file = join(prometheus.folder, 'recorded.yml');
  writeFileSync(file, JSON.stringify({ rule_files: ['alerts.yml'], evaluation_interval: interval, tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  return status === 0 ? '' : `exit code ${status}: ${stdout}${stderr}`;
}

it('every alert has a test', () => {
  const alerts = [...shipped('alerts.yml').matchAll(/- alert: (\w+)/g)].map(([, name]) => name);
  expect([...new Set(tested)].toSorted()).toEqual(alerts.toSorted());
});
