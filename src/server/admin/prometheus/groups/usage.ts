/** What the buckets hold, as of the last scan cycle, and their quotas. */
import { mapParallel } from '../../../../shared/base/index.js';
import { quotaBytes } from '../../../../shared/bucket/index.js';
import type { BucketUsage } from '../../../../shared/format/index.js';
import { CLUSTER_LABEL, gauge, metricGroup, sum, type Labels, type MetricGroup, type Scrape } from '../group.js';

const SIZE_RANGES = [
  'LESS_THAN_1024_B',
  'BETWEEN_1024_B_AND_64_KB',
  'BETWEEN_64_KB_AND_256_KB',
  'BETWEEN_256_KB_AND_512_KB',
  'BETWEEN_512_KB_AND_1_MB',
  'BETWEEN_1024B_AND_1_MB',
  'BETWEEN_1_MB_AND_10_MB',
  'BETWEEN_10_MB_AND_64_MB',
  'BETWEEN_64_MB_AND_128_MB',
  'BETWEEN_128_MB_AND_512_MB',
  'GREATER_THAN_512_MB',
];
const VERSION_RANGES = [
  'UNVERSIONED',
  'SINGLE_VERSION',
  'BETWEEN_2_AND_10',
  'BETWEEN_10_AND_100',
  'BETWEEN_100_AND_1000',
  'BETWEEN_1000_AND_10000',
  'GREATER_THAN_10000',
];

/** How many buckets' settings are read concurrently. */
const READS_AT_ONCE = 16;

/** One bucket, or all of them. */
interface Usage {
  readonly bucket: string;
  readonly counts: readonly BucketUsage[];
}

/** Omits buckets that were deleted since the last scan cycle, or that have not been scanned yet. */
async function ofBuckets(scrape: Scrape): Promise<Usage[]> {
  const { buckets } = scrape.context.healing.usage();
  return ((await scrape.buckets()) ?? [...buckets.keys()]).flatMap((bucket) => {
    const count = buckets.get(bucket);
    return count === undefined ? [] : [{ bucket, counts: [count] }];
  });
}

async function ofCluster(scrape: Scrape): Promise<Usage[]> {
  if (scrape.context.healing.usage().lastUpdateMs === undefined) return [];
  return [{ bucket: '', counts: (await ofBuckets(scrape)).flatMap(({ counts }) => counts) }];
}

interface Scope {
  readonly subjects: (scrape: Scrape) => Promise<Usage[]>;
  readonly labels: Labels<{ readonly bucket: string }>;
  readonly endpoint: 'cluster' | 'bucket';
  readonly path: string;
  /** The v3 metric names that differ between the cluster-wide and the per-bucket metrics. */
  readonly names: { readonly objects: string; readonly sizes: string; readonly versions: string };
}

function usageGroups({ subjects, labels, endpoint, path, names }: Scope): MetricGroup[] {
  const v2 = { endpoints: [endpoint], prefix: `minio_${endpoint}_` };
  const total =
    (field: 'size' | 'objects' | 'versions' | 'deleteMarkers') =>
    ({ counts }: Usage): number =>
      sum(counts, (count) => count[field]);
  const distribution = (
    field: 'sizeHistogram' | 'versionHistogram',
    ranges: readonly string[],
    name: { readonly v2: string; readonly v3: string },
    help: string,
  ): MetricGroup =>
    metricGroup(async (scrape) =>
      (await subjects(scrape)).flatMap((usage) => ranges.map((range) => ({ ...usage, range }))),
    )({
      v2: { ...v2, labels: { ...CLUSTER_LABEL, ...labels, range: ({ range }) => range } },
      v3: { path, labels: { ...labels, range: ({ range }) => range } },
      metrics: [gauge(name, help, ({ counts, range }) => sum(counts, (count) => count[field].get(range) ?? 0))],
    });
  return [
    metricGroup(subjects)({
      v2: { ...v2, labels: { ...CLUSTER_LABEL, ...labels } },
      v3: { path, labels },
      metrics: [
        gauge({ v2: 'usage_total_bytes', v3: 'total_bytes' }, 'Bytes of all object versions', total('size')),
        gauge({ v2: 'usage_object_total', v3: names.objects }, 'Objects', total('objects')),
        gauge({ v2: 'usage_version_total', v3: 'versions_count' }, 'Object versions', total('versions')),
        gauge({ v2: 'usage_deletemarker_total', v3: 'delete_markers_count' }, 'Delete markers', total('deleteMarkers')),
      ],
    }),
    distribution('sizeHistogram', SIZE_RANGES, { v2: 'objects_size_distribution', v3: names.sizes }, 'Objects by size'),
    distribution(
      'versionHistogram',
      VERSION_RANGES,
      { v2: 'objects_version_distribution', v3: names.versions },
      'Objects by number of versions',
    ),
  ];
}

function ageMs({ context }: Scrape): number[] {
  const { lastUpdateMs } = context.healing.usage();
  return lastUpdateMs === undefined ? [] : [Math.max(0, context.clock.now() - lastUpdateMs)];
}

const age = (endpoints: readonly Scope['endpoint'][], prefix: string, path: string): MetricGroup =>
  metricGroup(ageMs)({
    v2: { endpoints, prefix, labels: CLUSTER_LABEL },
    v3: { path, labels: {} },
    metrics: [
      gauge({ v2: 'last_activity_nano_seconds' }, 'Time since the last usage scan, in nanoseconds', (ms) => ms * 1e6),
      gauge({ v3: 'since_last_update_seconds' }, 'Time since the last usage scan', (ms) => ms / 1000),
    ],
  });

const bucketCount = metricGroup(async (scrape) => [await scrape.buckets()])({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_', labels: CLUSTER_LABEL },
  v3: { path: '/cluster/usage/objects', labels: {} },
  metrics: [gauge({ v2: 'bucket_total', v3: 'buckets_count' }, 'Buckets', (buckets) => buckets?.length)],
});

const BUCKET_LABEL: Scope['labels'] = { bucket: ({ bucket }) => bucket };

async function quotasOf(scrape: Scrape): Promise<{ readonly bucket: string; readonly bytes: number }[]> {
  const buckets = (await scrape.buckets()) ?? [];
  const quotaOf = async (bucket: string): Promise<{ bucket: string; bytes: number }> => {
    // A bucket may have been deleted since the listing, or its settings may lack a quorum.
    const settings = await scrape.context.store.bucketSettings(bucket).catch(() => undefined);
    return { bucket, bytes: quotaBytes(settings?.documents.get('QuotaConfigJSON')) };
  };
  return (await mapParallel(buckets, READS_AT_ONCE, quotaOf)).filter(({ bytes }) => bytes > 0);
}

const quotas = metricGroup(quotasOf)({
  v2: { endpoints: ['bucket'], prefix: 'minio_bucket_', labels: { ...CLUSTER_LABEL, ...BUCKET_LABEL } },
  v3: { path: '/cluster/usage/buckets', labels: BUCKET_LABEL },
  metrics: [gauge('quota_total_bytes', 'Quota of a bucket that has one', ({ bytes }) => bytes)],
});

export const USAGE_METRICS = [
  ...usageGroups({
    subjects: ofCluster,
    labels: {},
    endpoint: 'cluster',
    path: '/cluster/usage/objects',
    names: { objects: 'count', sizes: 'size_distribution', versions: 'version_count_distribution' },
  }),
  ...usageGroups({
    subjects: ofBuckets,
    labels: BUCKET_LABEL,
    endpoint: 'bucket',
    path: '/cluster/usage/buckets',
    names: {
      objects: 'objects_count',
      sizes: 'object_size_distribution',
      versions: 'object_version_count_distribution',
    },
  }),
  age(['cluster', 'bucket'], 'minio_usage_', '/cluster/usage/objects'),
  age(['bucket'], 'minio_bucket_usage_', '/cluster/usage/buckets'),
  bucketCount,
  quotas,
];
