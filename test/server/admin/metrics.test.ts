// @module-tag long
/** The values of the metrics. test/deploy/monitoring.test.ts covers a cluster, with Prometheus. */
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { METRIC_GROUPS } from '../../../src/server/admin/prometheus/catalog.js';
import { V2_ENDPOINTS } from '../../../src/server/admin/prometheus/group.js';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { parseMetrics } from '../../../src/shared/health/status/prometheus.js';
import { chooseMetrics } from '../../../src/cli/framework/admin/prometheus.js';
import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { WebhookReceiver } from '../../support/services/webhook-receiver.js';

const POLL = { timeout: 60_000, interval: 200 };
const [CLUSTER, NODE, BUCKET, RESOURCE] = V2_ENDPOINTS.map((name) => `v2/metrics/${name}`) as [
  string,
  string,
  string,
  string,
];
const V3 = 'metrics/v3';

const folder = temporaryFolder('metrics');
let server: ServerProcess;
let s3: S3;
let webhook: WebhookReceiver;
beforeAll(async () => {
  webhook = await WebhookReceiver.start();
  server = await ServerProcess.start([`${String(folder)}/d{1...2}`], {
    MINIO_CI_CD: 'on',
    MINIO_PROMETHEUS_AUTH_TYPE: 'public',
    MINIO_SCANNER_SPEED: 'fastest',
    MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32).toString('base64')}`,
    MINIO_DEFAULT_BUCKETS: 'photos:public,deleted',
    MINIO_AUDIT_WEBHOOK_ENABLE_main: 'on',
    MINIO_AUDIT_WEBHOOK_ENDPOINT_main: `${webhook.settings['endpoint']}?token=secret`,
    MINIO_AUDIT_WEBHOOK_AUTH_TOKEN_main: webhook.settings['auth_token'] ?? '',
  });
  const keys = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  s3 = new S3({ name: 'x', url: server.url, ...keys, api: 's3v4', path: 'auto', source: '' });
});
afterAll(async () => {
  s3.transport.close();
  await server.end('SIGKILL');
  await webhook[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

const scrape = (path: string): Promise<Response> => fetch(`${server.url}/minio/${path}`);

/** The values of the series that have these labels. */
async function values(path: string, name: string, labels: Record<string, string> = {}): Promise<number[]> {
  const samples = parseMetrics(await (await scrape(path)).text()).get(name)?.samples ?? [];
  return samples
    .filter((sample) => Object.entries(labels).every(([label, value]) => sample.labels[label] === value))
    .map(({ value }) => value);
}

async function labelsOf(path: string, name: string): Promise<object[]> {
  const samples = parseMetrics(await (await scrape(path)).text()).get(name)?.samples ?? [];
  return samples.map(({ labels }) => labels);
}

const adminCall = async (
  method: 'PUT' | 'POST',
  path: string,
  query: Record<string, string>,
  body = '',
): Promise<void> =>
  void (
    await s3.request({ method, plainPath: `/minio/admin/v3/${path}`, query, body: Buffer.from(body) })
  ).body.resume();

it('no endpoint declares a metric twice', () => {
  const endpoints = [
    ...V2_ENDPOINTS.map((name) =>
      METRIC_GROUPS.flatMap((group) => (group.endpoints.includes(name) ? group.describe('v2') : [])),
    ),
    METRIC_GROUPS.flatMap((group) => group.describe('v3')),
  ];
  for (const names of endpoints.map((descriptors) => descriptors.map(({ name }) => name)))
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});

it('the metrics endpoint reports requests with the label values of MinIO', async () => {
  await s3.put('photos', 'a/b', Buffer.from('hello'), { headers: { 'x-amz-server-side-encryption': 'AES256' } });
  await expect.poll(() => values(NODE, 'minio_s3_requests_total', { api: 'putobject' }), POLL).toEqual([1]);
  expect(
    await values(NODE, 'minio_s3_requests_ttfb_seconds_distribution', { api: 'putobject', le: '0.050' }),
  ).toHaveLength(1);
  expect(await values(V3, 'minio_api_requests_total', { name: 'PutObject', type: 's3' })).toEqual([1]);
  expect(await values(`${V3}/bucket/api/photos`, 'minio_bucket_api_traffic_received_bytes')).toEqual([5]);
  expect(await values(`${V3}/bucket/api/deleted`, 'minio_bucket_api_total')).toEqual([]);
  expect((await values(CLUSTER, 'minio_cluster_kms_request_success'))[0]).toBeGreaterThan(0);
  expect((await values(CLUSTER, 'minio_cluster_kms_uptime'))[0]).toBeGreaterThan(0);
  expect(await values(NODE, 'minio_node_drive_total_bytes', { drive: `${String(folder)}/d1` })).toHaveLength(1);
  expect(await values(RESOURCE, 'minio_node_mem_total_max')).toHaveLength(1);
});

it('the metrics endpoint reports usage and quotas of the buckets that exist', async () => {
  expect(await values(BUCKET, 'minio_bucket_quota_total_bytes')).toEqual([]);
  await adminCall('PUT', 'set-bucket-quota', { bucket: 'photos' }, '{"size":500000,"quotatype":"hard"}');
  expect(await values(BUCKET, 'minio_bucket_quota_total_bytes', { bucket: 'photos' })).toEqual([500_000]);
  expect(await values(V3, 'minio_cluster_usage_buckets_quota_total_bytes')).toEqual([500_000]);
  await expect.poll(() => values(BUCKET, 'minio_bucket_usage_object_total'), POLL).toEqual([0, 1]);
  await s3.deleteBucket('deleted');
  expect(await (await scrape(BUCKET)).text()).not.toContain('"deleted"');
});

it('the counters of the scanner keep growing across cycles', async () => {
  for (const name of ['objects_scanned', 'versions_scanned', 'directories_scanned', 'bucket_scans_finished'])
    await expect.poll(async () => (await values(V3, `minio_scanner_${name}`))[0], POLL).toBeGreaterThan(1);
});

it("the metrics endpoint counts a bucket's requests in flight, and the requests that wait while the service is frozen", async () => {
  const upload = request(`${server.url}/photos/slow`, { method: 'PUT', headers: { 'content-length': 2 } });
  upload.on('response', (response) => response.resume()).write('a');
  const inflight = (): Promise<number[]> =>
    values(BUCKET, 'minio_bucket_requests_inflight_total', { api: 'putobject' });
  await expect.poll(inflight, POLL).toEqual([1]);
  upload.end('b');
  await expect.poll(inflight, POLL).toEqual([0]);

  await adminCall('POST', 'service', { action: 'freeze' });
  let frozen: Promise<Response> | undefined;
  const waiting = async (): Promise<number | undefined> => {
    frozen = fetch(`${server.url}/photos/slow`);
    return (await values(NODE, 'minio_s3_requests_waiting_total'))[0];
  };
  await expect.poll(waiting, POLL).toBeGreaterThan(0);
  await adminCall('POST', 'service', { action: 'unfreeze' });
  expect(await (await frozen)?.text()).toBe('ab');
});

it('the v3 metrics endpoint serves only the metrics below the requested path, and describes them with ?list', async () => {
  expect(await values(`${V3}/cluster/health`, 'minio_cluster_health_drives_online_count')).toEqual([2]);
  expect(await values(`${V3}/system`, 'minio_system_drive_health')).toEqual([1, 1]);
  expect(await values(`${V3}/system`, 'minio_cluster_health_drives_count')).toEqual([]);
  expect(await (await scrape(`${V3}/scanner?list`)).text()).toContain(
    '| `minio_scanner_objects_scanned` | `counter` |',
  );
  const statuses = ['/debug/go', '/sys', '/system/none', '/bucket', 'x'].map(
    async (path) => (await scrape(V3 + path)).status,
  );
  expect(await Promise.all(statuses)).toEqual([200, 404, 404, 404, 404]);
});

it("webhook metrics have MinIO's labels, but the endpoint label omits the path and query of the URL", async () => {
  const series = [
    ...['online', 'queue_length', 'total_messages', 'failed_messages'].map((name) => [
      CLUSTER,
      `cluster_webhook_${name}`,
    ]),
    ...['queue_length', 'total_messages', 'failed_messages'].map((name) => [V3, `logger_webhook_${name}`]),
  ] as [string, string][];
  const endpoint = new URL('/*REDACTED*', webhook.settings['endpoint']).href;
  const labels = { name: 'audit-main', endpoint, server: expect.any(String) as string };
  for (const [path, name] of series) expect(await labelsOf(path, `minio_${name}`), name).toEqual([labels]);
});

it('labels the failure counts of proxied requests with their bucket, like the total counts', async () => {
  for (const operation of ['get', 'head', 'get_tagging', 'put_tagging', 'delete_tagging']) {
    const name = `minio_bucket_replication_proxied_${operation}_requests`;
    const labels = await labelsOf(BUCKET, `${name}_failures`);
    expect(labels).toContainEqual({ bucket: 'photos', server: expect.any(String) as string });
    expect(labels).toEqual(await labelsOf(BUCKET, `${name}_total`));
  }
});

it('the CLI selects v3 endpoints as mc does', async () => {
  const { endpoint, job } = chooseMetrics('api', { 'api-version': 'v3', bucket: 'photos' });
  expect(job).toBe('minio-job-api');
  expect(await new Admin(s3).metrics(endpoint)).toContain('minio_bucket_api_total{bucket="photos"');
  expect(() => chooseMetrics('node', { 'api-version': 'v3' })).toThrow('not a valid metrics type');
  expect(() => chooseMetrics('bucket', { 'api-version': 'v2', bucket: 'photos' })).toThrow('--bucket requires');
});
