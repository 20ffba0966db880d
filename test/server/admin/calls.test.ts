import { rename } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { offlineNode } from '../../../src/server/admin/node-report.js';
import { openChunks, readZip, unsealPayload } from '../../../src/shared/encoding/index.js';
import { createHmac } from 'node:crypto';
import { openAdmin, type AdminFixture } from '../../support/servers/admin-server.js';

let admin: AdminFixture;
beforeAll(async () => {
  admin = await openAdmin(4);
});
afterAll(() => admin.close());

interface Info {
  mode: string;
  deploymentID: string;
  backend: Record<string, unknown>;
  servers: {
    state: string;
    endpoint: string;
    network: Record<string, string>;
    uptime: number;
    version: string;
    poolNumbers: number[];
    drives: { state: string; endpoint: string; set_index: number; disk_index: number; totalspace: number }[];
  }[];
  pools: Record<string, Record<string, { rawCapacity: number; healDisks: number }>>;
}

describe('the admin call "info"', () => {
  it('returns the fields that mc reads', async () => {
    const info = (await admin.call('GET', 'info')) as Info;
    expect(info.mode).toBe('online');
    expect(info.deploymentID).toMatch(/^[0-9a-f-]{36}$/);
    expect(info.backend).toEqual({
      backendType: 'Erasure',
      onlineDisks: 4,
      offlineDisks: 0,
      standardSCParity: 2,
      rrSCParity: 1,
      totalSets: [1],
      totalDrivesPerSet: [4],
    });
    const host = new URL(admin.server.url).host;
    expect(info.servers[0]).toMatchObject({
      state: 'online',
      endpoint: host,
      network: { [host]: 'online' },
      poolNumber: 1,
      poolNumbers: [1],
    });
    expect(info.servers[0]?.drives.map(({ endpoint, state, disk_index: slot }) => [endpoint, state, slot])).toEqual(
      admin.drives.map((path, slot) => [path, 'ok', slot]),
    );
    expect(info.pools['0']?.['0']?.rawCapacity).toBe(4 * (info.servers[0]?.drives[0]?.totalspace ?? 0));
  });

  it('reports an offline drive', async () => {
    const [first = ''] = admin.drives;
    await rename(first, `${first}.away`);
    try {
      await expect
        .poll(async () => ((await admin.call('GET', 'info')) as Info).servers[0]?.drives[0]?.state, { timeout: 10_000 })
        .toBe('offline');
      const { backend } = (await admin.call('GET', 'info')) as Info;
      expect([backend['onlineDisks'], backend['offlineDisks']]).toEqual([3, 1]);
    } finally {
      await rename(`${first}.away`, first);
    }
    await expect
      .poll(async () => ((await admin.call('GET', 'info')) as Info).servers[0]?.drives[0]?.state, { timeout: 20_000 })
      .toBe('ok');
  });
});

describe('storageinfo', () => {
  it('lists drives with their call latencies, and one entry for each pool', async () => {
    const storage = (await admin.call('GET', 'storageinfo')) as {
      Disks: {
        metrics: {
          lastMinute: Record<string, { count: number; acc_time_ns: number }>;
          apiCalls: Record<string, number>;
        };
      }[];
      Backend: object;
    };
    expect(storage.Backend).toMatchObject({
      Type: 2,
      StandardSCData: [2],
      RRSCData: [3],
      TotalSets: [1],
      DrivesPerSet: [4],
      StandardSCParity: 2,
      RRSCParity: 1,
    });
    const { lastMinute, apiCalls } = storage.Disks[1]!.metrics;
    expect(apiCalls['DiskInfo']).toBeGreaterThan(0);
    expect(lastMinute['DiskInfo']!.acc_time_ns).toBeGreaterThan(0);
  });
});

describe('an admin call', () => {
  it('that does not exist gets an error that mc understands', async () => {
    await expect(admin.call('GET', 'no-such-call')).rejects.toMatchObject({ status: 426 });
    const answer = await fetch(`${admin.server.url}/minio/admin/v2/info`);
    expect(answer.status).toBe(426);
    expect(await answer.json()).toMatchObject({
      Code: 'XMinioAdminVersionMismatch',
      Resource: '/minio/admin/v2/info',
      RequestId: '',
      HostId: '',
    });
  });

  it('with a malformed path is a client error', async () => {
    const answer = await fetch(`${admin.server.url}/minio/admin/v3/%zz`);
    expect(answer.status).toBe(400);
  });

  it('without a signature is refused in JSON', async () => {
    const answer = await fetch(`${admin.server.url}/minio/admin/v3/info`);
    expect(answer.status).toBe(403);
    const error = (await answer.json()) as Record<string, string>;
    expect(Object.keys(error)).toEqual(['Code', 'Message', 'Resource', 'RequestId', 'HostId']);
    expect(error).toMatchObject({ Code: 'AccessDenied', Resource: '/minio/admin/v3/info' });
  });
});

describe('get-config-kv', () => {
  it('reports to support commands that the server is not registered, encrypted with the caller’s secret key', async () => {
    const sealed = await admin.bytes('get-config-kv', { key: 'subnet' });
    expect((await unsealPayload(admin.server.secretKey, sealed)).toString()).toBe('subnet license= api_key= proxy= \n');
    await expect(admin.bytes('get-config-kv', { key: 'apy' })).rejects.toMatchObject({
      status: 400,
      code: 'XMinioConfigError',
    });
  });
});

describe('inspect-data', () => {
  it('returns the format.json of every drive, encrypted', async () => {
    const bytes = await admin.bytes('inspect-data', { volume: '.minio.sys', file: 'format.json' });
    expect(bytes[0]).toBe(1);
    const entries = await readZip(openChunks(bytes.subarray(1, 33), bytes.subarray(33)));
    const formats = entries
      .filter(({ name }) => name.endsWith('/format.json'))
      .map(
        ({ bytes: json }) =>
          (JSON.parse(Buffer.from(json).toString()) as { xl: { this: string; sets: string[][] } }).xl,
      );
    expect(formats.map((xl) => xl.this)).toEqual(formats[0]?.sets[0]);
    const manifest = JSON.parse(Buffer.from(entries.at(-1)!.bytes).toString()) as {
      files: { drive: string; name: string }[];
    };
    expect(manifest.files.map(({ drive }) => drive)).toEqual(admin.drives);
  });

  it('reports the drives that lack the file', async () => {
    const bytes = await admin.bytes('inspect-data', { volume: 'nobucket', file: 'a/xl.meta' });
    const entries = await readZip(openChunks(bytes.subarray(1, 33), bytes.subarray(33)));
    expect(entries.map(({ name }) => name)).toEqual(['manifest.json']);
    expect(Buffer.from(entries[0]!.bytes).toString()).toContain('volume-not-found');
  });
});

describe('metrics', () => {
  const token = (secret: string, claims: object, alg = 'HS512'): string => {
    const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const text = `${part({ alg, typ: 'JWT' })}.${part(claims)}`;
    return `${text}.${createHmac('sha512', secret).update(text).digest('base64url')}`;
  };
  const ask = (bearer: string, kind = 'cluster'): Promise<Response> =>
    fetch(`${admin.server.url}/minio/v2/metrics/${kind}`, { headers: { authorization: `Bearer ${bearer}` } });
  const good = (): string =>
    token(admin.server.secretKey, { exp: 4e9, iss: 'prometheus', sub: admin.server.accessKey });

  it('require a token signed with the secret key of its subject', async () => {
    expect((await ask(good())).status).toBe(200);
    const bad = [
      token('other-secret', { exp: 4e9, iss: 'prometheus', sub: admin.server.accessKey }),
      token(admin.server.secretKey, { exp: 4e9, iss: 'other', sub: admin.server.accessKey }),
      token(admin.server.secretKey, { exp: 1000, iss: 'prometheus', sub: admin.server.accessKey }),
      token(admin.server.secretKey, { exp: 4e9, iss: 'prometheus', sub: 'nobody' }),
      token(admin.server.secretKey, { exp: 4e9, iss: 'prometheus', sub: admin.server.accessKey }, 'none'),
      'x',
    ];
    for (const bearer of bad) expect((await ask(bearer)).status).toBe(403);
    expect((await fetch(`${admin.server.url}/minio/metrics/v3?list`)).status).toBe(403);
  });

  it("include every name that MinIO's Grafana dashboards query", async () => {
    await admin.call('GET', 'info');
    const names = async (kind: string): Promise<string[]> =>
      [...(await (await ask(good(), kind)).text()).matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name);
    // The counters of requests appear with the first request.
    await fetch(`${admin.server.url}/`, { method: 'GET' });
    const cluster = await names('cluster');
    expect(DASHBOARD_CLUSTER.filter((name) => !cluster.includes(name))).toEqual([]);
    expect(cluster.filter((name) => name.includes('kms'))).toEqual([]);
    const node = await names('node');
    expect(DASHBOARD_NODE.filter((name) => !node.includes(name))).toEqual([]);
  });
});

/** Queried by the dashboard "MinIO Dashboard" (Grafana 13502), except those that need requests, a scan cycle or a KMS. */
const DASHBOARD_CLUSTER = [
  'minio_cluster_bucket_total',
  'minio_cluster_capacity_usable_free_bytes',
  'minio_cluster_capacity_usable_total_bytes',
  'minio_cluster_drive_offline_total',
  'minio_cluster_drive_online_total',
  'minio_cluster_health_erasure_set_healing_drives',
  'minio_cluster_health_erasure_set_online_drives',
  'minio_cluster_health_erasure_set_read_quorum',
  'minio_cluster_health_erasure_set_status',
  'minio_cluster_health_erasure_set_write_quorum',
  'minio_cluster_health_status',
  'minio_cluster_nodes_online_total',
  'minio_inter_node_traffic_received_bytes',
  'minio_inter_node_traffic_sent_bytes',
  'minio_node_file_descriptor_open_total',
  'minio_node_go_routine_total',
  'minio_node_io_rchar_bytes',
  'minio_node_io_wchar_bytes',
  'minio_node_process_cpu_total_seconds',
  'minio_node_process_resident_memory_bytes',
  'minio_node_process_starttime_seconds',
  'minio_node_scanner_bucket_scans_finished',
  'minio_node_scanner_bucket_scans_started',
  'minio_node_scanner_directories_scanned',
  'minio_node_scanner_objects_scanned',
  'minio_node_scanner_versions_scanned',
  'minio_node_syscall_read_total',
  'minio_node_syscall_write_total',
  'minio_s3_traffic_received_bytes',
  'minio_s3_traffic_sent_bytes',
];
/** Queried by MinIO's Grafana dashboard for nodes. */
const DASHBOARD_NODE = [
  'minio_node_drive_errors_availability',
  'minio_node_drive_errors_timeout',
  'minio_node_drive_free_bytes',
  'minio_node_drive_free_inodes',
  'minio_node_drive_io_waiting',
  'minio_node_drive_latency_us',
  'minio_node_drive_offline_total',
  'minio_node_drive_online_total',
  'minio_node_drive_total',
  'minio_node_drive_total_bytes',
  'minio_node_drive_used_bytes',
];

it('reports an unresponsive node and its drives as offline', () => {
  expect(offlineNode('10.0.0.2:9000', 'connection refused', [], 5)).toMatchObject({
    endpoint: '10.0.0.2:9000',
    state: 'offline',
    reason: 'connection refused',
    drives: [],
  });
});

describe('bucket quotas', () => {
  const set = (quota: object, bucket = 'limited') => admin.call('PUT', 'set-bucket-quota', { bucket }, quota);

  it('are refused if they cannot be enforced', async () => {
    for (const [quota, code] of [
      [{ quota: -5, quotatype: 'hard' }, 'XMinioAdminConfigBadJSON'],
      [{ quota: '5', quotatype: 'hard' }, 'XMinioAdminConfigBadJSON'],
      [{ quota: 5, quotatype: 'fifo' }, 'XMinioAdminInvalidArgument'],
      [{ quota: 5 }, 'XMinioAdminInvalidArgument'],
      [{ quota: 5, rate: 5, quotatype: 'hard' }, 'XMinioAdminInvalidArgument'],
      [{ quota: 5, quotatype: 'hard' }, 'NoSuchBucket'],
    ] as const)
      await expect(set(quota), JSON.stringify(quota)).rejects.toMatchObject({ code });
    await expect(admin.call('GET', 'get-bucket-quota', { bucket: 'limited' })).rejects.toMatchObject({
      code: 'NoSuchBucket',
    });
  });
});

it('lists no OpenID access keys, without an error, if no provider is configured', async () => {
  const sealed = await admin.bytes('idp/openid/list-access-keys-bulk', { all: 'true', listType: 'all' });
  expect(JSON.parse((await unsealPayload(admin.server.secretKey, sealed)).toString())).toEqual([
    { configName: '_', users: [] },
  ]);
});

it.each([
  ['user-info', 'accessKey', 'The specified user does not exist. (Specified user does not exist)'],
  ['group', 'group', 'The specified group does not exist'],
  ['info-canned-policy', 'name', 'The canned policy does not exist'],
  [
    'info-service-account',
    'accessKey',
    'The specified service account is not found (Specified service account does not exist)',
  ],
  ['get-config-kv', 'key', 'there is no target'],
])(
  "the admin call %s reports an unknown name with MinIO's message, which provisioning tools match",
  async (path, parameter, words) => {
    await expect(admin.call('GET', path, { [parameter]: 'notify_webhook:old' })).rejects.toThrow(words);
  },
);

it('empties the quarantine only if the age parameter is a decimal number', async () => {
  const empty = (olderThanMs: string): Promise<unknown> => admin.call('POST', 'mts/quarantine/empty', { olderThanMs });
  for (const age of ['', ' ', '0x0', '-0', '-1', '1h'])
    await expect(empty(age), JSON.stringify(age)).rejects.toMatchObject({ code: 'XMinioAdminInvalidArgument' });
  for (const age of ['0', '1500.5']) expect(await empty(age)).toEqual({ removed: 0 });
});
