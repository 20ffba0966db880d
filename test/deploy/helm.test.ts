// @module-tag system
/** The Helm chart. Its pods run this checkout; release/containers.test.ts runs one on the real image. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';

import { VERSION } from '../../src/server/main/version.js';
import { NamespaceHosts } from '../support/cluster/hosts.js';
import { temporaryFolder } from '../support/folders.js';
import { one } from '../support/fixtures/test-certificates.js';
import {
  CHART,
  HELM,
  passesProbes,
  render,
  REQUIRED_VALUES,
  ROOT_SECRET,
  startPod,
  statefulSetOf,
} from '../support/release/helm.js';
import { baseImage, type Container } from '../support/release/image.js';

const POLL = { timeout: 200_000, interval: 500 };
const ALL_FEATURES = {
  replicas: 4,
  drivesPerNode: 2,
  pools: 2,
  configSecret: 'config',
  apply: {
    buckets: [{ name: 'logs', quota: { size: 10_737_418_240 } }],
    users: [{ accessKey: 'app', secretKey: '$(env:APP)' }],
  },
  environment: { MINIO_SITE_NAME: 'a: "b" $(HOME)' },
  environmentSecrets: ['kms'],
  tls: { existingSecret: 'certificate', caSecret: 'authorities' },
  serviceMonitor: { enabled: true, tokenSecret: 'metrics' },
};

it.each([
  ['one node', {}],
  ['every feature', ALL_FEATURES],
])('passes helm lint with %s', (_, values) => {
  const input = JSON.stringify({ ...REQUIRED_VALUES, ...values });
  const { status, stdout, stderr } = spawnSync(HELM, ['lint', '--strict', CHART, '--values', '-'], {
    input,
    encoding: 'utf8',
  });
  expect({ status, stderr }, stdout).toEqual({ status: 0, stderr: '' });
});

it('the chart renders a numeric image tag and numeric or boolean environment values as strings', () => {
  const values = {
    image: { repository: 'mts', tag: 20240101 },
    environment: { A: 10_000_000, B: false },
  };
  expect(statefulSetOf(render(values)).spec.template.spec.containers[0]).toMatchObject({
    image: 'mts:20240101',
    env: expect.arrayContaining([
      { name: 'A', value: '10000000' },
      { name: 'B', value: 'false' },
    ]) as unknown,
  });
});

it('mounts the provisioning file, and replaces the pods when it changes', () => {
  const resources = render(ALL_FEATURES);
  const stringData = { 'storage.json': JSON.stringify(ALL_FEATURES.apply, undefined, 2) };
  expect(resources.find(({ kind }) => kind === 'Secret')).toMatchObject({
    metadata: { name: 'store-apply' },
    stringData,
  });
  const { template } = statefulSetOf(resources).spec;
  expect(template.spec.volumes).toContainEqual({ name: 'apply', secret: { secretName: 'store-apply' } });
  expect(template.spec.containers[0].args).toContain('--apply=/etc/mts/apply/storage.json');
  expect(statefulSetOf(render({ ...ALL_FEATURES, apply: { users: [] } })).spec.template).not.toEqual(template);
});

it('has the version of the package', () => {
  expect(parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'))).toMatchObject({
    version: VERSION,
    appVersion: VERSION,
  });
});

it.each([
  [{ existingSecret: '' }, 'set existingSecret'],
  [{ image: {} }, 'set image.repository'],
  [{ replica: 4 }, "'replica' not allowed"],
  [{ replicas: 0 }, 'minimum'],
  [{ pools: 2 }, 'at least 2 replicas'],
  [{ replicas: 4, persistence: { existingClaim: 'data' } }, 'one node with one drive'],
])('the chart refuses missing, misspelt or contradictory values with the reason: %j', (values, reason) => {
  expect(() => render(values)).toThrow(reason);
});

it("the chart uses the same volume claims, paths, host names and user ID as MinIO's chart, so that it can take over a release", () => {
  const { metadata, spec } = statefulSetOf(render({ name: 'minio', replicas: 4, drivesPerNode: 2, pools: 2 }));
  const { containers, securityContext } = spec.template.spec;
  expect([metadata.name, spec.serviceName, spec.replicas]).toEqual(['minio', 'minio-svc', 8]);
  expect(spec.volumeClaimTemplates?.map((claim) => claim.metadata.name)).toEqual(['export-0', 'export-1']);
  expect(containers[0].volumeMounts).toContainEqual({ name: 'export-1', mountPath: '/export-1' });
  expect(containers[0].args.slice(-2)).toEqual([
    'http://minio-{0...3}.minio-svc.data.svc/export-{0...1}',
    'http://minio-{4...7}.minio-svc.data.svc/export-{0...1}',
  ]);
  expect(securityContext).toMatchObject({ runAsUser: 1000, fsGroup: 1000 });
});

it('with persistence.existingClaim, the chart runs one node on that volume claim, without a disruption budget', () => {
  const resources = render({ persistence: { existingClaim: 'minio' } });
  const { volumeClaimTemplates, template } = statefulSetOf(resources).spec;
  expect(resources.map(({ kind }) => kind)).toEqual(['Service', 'Service', 'StatefulSet']);
  expect(volumeClaimTemplates).toBeUndefined();
  expect([template.spec.containers[0].lifecycle, template.spec.terminationGracePeriodSeconds]).toEqual([undefined, 60]);
  expect(template.spec.volumes).toContainEqual({ name: 'export', persistentVolumeClaim: { claimName: 'minio' } });
  expect(template.spec.containers[0].args.at(-1)).toBe('/export');
});

it('the chart gives a cluster a disruption budget and the scrape jobs that the alert rules expect, and escapes $( in environment values', () => {
  const resources = render(ALL_FEATURES);
  const specOf = (wanted: string): unknown => resources.find(({ kind }) => kind === wanted)?.spec;
  expect(specOf('PodDisruptionBudget')).toMatchObject({ maxUnavailable: 1 });
  expect(specOf('ServiceMonitor')).toMatchObject({
    endpoints: [
      { path: '/minio/v2/metrics/bucket', relabelings: [{}, {}, { replacement: 'minio-job-bucket-data-store' }] },
      { path: '/minio/v2/metrics/cluster', relabelings: [{}, {}, { replacement: 'minio-job-data-store' }] },
    ],
  });
  const [{ env }] = statefulSetOf(resources).spec.template.spec.containers;
  expect(env).toContainEqual({ name: 'MINIO_SITE_NAME', value: 'a: "b" $$(HOME)' });
});

it(
  'starts a cluster of four nodes with TLS, whose pods become ready only with a quorum',
  { tags: ['soak'] },
  async () => {
    using folder = temporaryFolder('helm');
    const directory = String(folder);
    const set = statefulSetOf(render({ replicas: 4, tls: { existingSecret: 'certificate' } }));
    const hosts = new NamespaceHosts(set.spec.replicas);
    onTestFinished(() => hosts.close());
    const records = [0, 1, 2, 3].map(
      (n) => `${hosts.address(n + 1)} ${set.metadata.name}-${n}.${set.spec.serviceName}.data.svc\n`,
    );
    writeFileSync(join(directory, 'hosts'), records.join(''));
    const certificates = join(directory, 'certificates');
    mkdirSync(certificates);
    writeFileSync(join(certificates, 'public.crt'), one.cert);
    writeFileSync(join(certificates, 'private.key'), one.key);
    const image = await baseImage(directory, { hasNode: true });
    const volumes = {
      '/opt/mts': join(import.meta.dirname, '../..'),
      '/etc/hosts': join(directory, 'hosts'),
      '/etc/mts/certs': certificates,
    };
    const start = (ordinal: number): Container =>
      startPod(image, set, { entrypoint: ['/opt/mts/bin/minio.js'], network: hosts.on(ordinal + 1), volumes });

    await using first = start(0);
    await expect.poll(() => first.output, POLL).toContain('waiting');
    await expect
      .poll(async () => (await first.exec('curl -fk https://127.0.0.1:9000/minio/health/live')).code, POLL)
      .toBe(0);
    expect(await passesProbes(first, set)).toBe(false);

    await using second = start(1);
    await using third = start(2);
    await using fourth = start(3);
    for (const pod of [first, second, third, fourth]) await expect.poll(() => passesProbes(pod, set), POLL).toBe(true);

    const request = `curl -fsSk --aws-sigv4 aws:amz:us-east-1:s3 -u ${ROOT_SECRET['rootUser']}:${ROOT_SECRET['rootPassword']} -H x-amz-content-sha256:UNSIGNED-PAYLOAD --retry 9 https://127.0.0.1:9000/files`;
    expect(await first.exec(`${request} -X PUT && ${request}/key -X PUT -d content`)).toMatchObject({ code: 0 });
    const hook = set.spec.template.spec.containers[0].lifecycle?.preStop.exec.command[2] ?? 'false';
    expect(set.spec.template.spec.terminationGracePeriodSeconds).toBe(86_460);
    expect(await first.exec(hook)).toMatchObject({ code: 0 });
    expect(await first.stop()).toBe(0);
    // The second pod's preStop hook must wait while the first pod is down. `sleep` is replaced to print its argument:
    // the hook sleeps for 2 seconds if the server says that stopping is not safe yet.
    expect(await second.exec(`sleep() { echo "$1"; exit; }\n${hook}`)).toMatchObject({ stdout: '2\n' });
    expect(await fourth.exec(`${request}/key`)).toMatchObject({ code: 0, stdout: 'content' });
  },
);
