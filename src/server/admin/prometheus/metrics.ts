/** The endpoints below `/minio/v2/metrics/` and `/minio/metrics/v3`. */
import type { AdminContext, AdminResponse } from '../context.js';
import { AdminError } from '../errors.js';
import { METRIC_GROUPS } from './catalog.js';
import { renderMetrics } from './exposition.js';
import { V2_ENDPOINTS, type ApiVersion, type Descriptor, type MetricGroup, type Scrape } from './group.js';

/**
 * Paths of MinIO for which mts has no metrics. They return an empty response instead of 404, so that existing scrape
 * jobs succeed.
 */
const OTHER_V3_PATHS = ['/debug/go'];

/** @param name `cluster`, `node`, `bucket` or `resource`. Returns undefined for any other. */
export function metricsV2(context: AdminContext, name: string): Promise<AdminResponse> | undefined {
  const endpoint = V2_ENDPOINTS.find((candidate) => candidate === name);
  if (endpoint === undefined) return undefined;
  const groups = METRIC_GROUPS.filter(({ endpoints }) => endpoints.includes(endpoint));
  return collect('v2', groups, scrapeOf(context, endpoint === 'node'));
}

/**
 * Serves the metric groups at and below a path. The groups below `/bucket` are measured only if the path ends with a
 * bucket's name, as in `/bucket/api/photos`.
 *
 * @param given the URL path after `/minio/metrics/v3`
 * @param list if set, the metrics are described in this format instead of being measured
 */
export async function metricsV3(
  context: AdminContext,
  given: string,
  list: 'json' | 'table' | undefined,
): Promise<AdminResponse> {
  const [, parent, bucket] = /^(\/bucket(?:\/api|\/replication)?)\/([^/]+)\/?$/.exec(given) ?? [];
  const path = parent ?? given.replace(/\/$/, '');
  const isCovered = (candidate: string | undefined): boolean =>
    candidate !== undefined &&
    `${candidate}/`.startsWith(`${path}/`) &&
    (bucket !== undefined || list !== undefined || !candidate.startsWith('/bucket/'));
  const groups = METRIC_GROUPS.filter((group) => isCovered(group.path));
  if (groups.length === 0 && !OTHER_V3_PATHS.some(isCovered)) throw new AdminError('XMinioNoSuchMetrics');
  if (list === undefined) return collect('v3', groups, scrapeOf(context, true, bucket));
  const descriptors = groups.flatMap((group) => group.describe('v3'));
  return list === 'json'
    ? { json: descriptors }
    : { bytes: Buffer.from(table(descriptors)), contentType: 'text/plain' };
}

async function collect(version: ApiVersion, groups: readonly MetricGroup[], scrape: Scrape): Promise<AdminResponse> {
  const families = await Promise.all(groups.map((group) => group.collect(version, scrape)));
  return { bytes: await renderMetrics(families.flat()), contentType: 'text/plain; version=0.0.4; charset=utf-8' };
}

function scrapeOf(context: AdminContext, isLocal: boolean, bucket?: string): Scrape {
  const cluster = once(() => context.nodes.reports());
  return {
    context,
    cluster,
    health: once(async () => context.health.factsOf(await cluster())),
    nodes: once(async () =>
      isLocal ? [await context.nodes.ownReport()] : (await cluster()).filter(({ state }) => state === 'online'),
    ),
    // Ignore a failed listing. Without a quorum, the scrape must still report the state of the drives.
    buckets: once(async () =>
      (await context.store.bucketNames().catch(() => undefined))?.filter(
        (name) => bucket === undefined || name === bucket,
      ),
    ),
  };
}

function once<T>(fetch: () => Promise<T>): () => Promise<T> {
  let value: Promise<T> | undefined;
  return () => (value ??= fetch());
}

function table(descriptors: readonly Descriptor[]): string {
  const rows = descriptors.map(
    ({ name, type, help, labels }) =>
      `| \`${name}\` | \`${type}\` | ${help} | ${labels.length === 0 ? '' : `\`${labels.join(',')}\``} |\n`,
  );
  return `| Name | Type | Help | Labels |\n| ---- | ---- | ---- | ------ |\n${rows.join('')}`;
}
