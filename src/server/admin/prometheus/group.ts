/**
 * How metrics are declared. One declaration is the source for MinIO's metrics APIs v2 and v3, for the `?list` response
 * of v3, and for docs/reference/metrics.md.
 */
import type { ClusterFacts } from '../../../shared/health/index.js';
import type { AdminContext } from '../context.js';
import type { NodeReport } from '../node-report.js';

export const V2_ENDPOINTS = ['cluster', 'node', 'bucket', 'resource'] as const;
export type V2Endpoint = (typeof V2_ENDPOINTS)[number];
export const NODE_ENDPOINTS = ['cluster', 'node'] as const;
export type ApiVersion = 'v2' | 'v3';

/** What one request for metrics can read. Each value is fetched at most once. */
export interface Scrape {
  readonly context: AdminContext;
  /** The online nodes that the endpoint covers: only this one for v3 and the v2 `node` endpoint. */
  nodes(): Promise<readonly NodeReport[]>;
  /** Every node of the cluster, including those that are offline. */
  cluster(): Promise<readonly NodeReport[]>;
  /** The state of all sets, drives and nodes, computed from `cluster`. */
  health(): Promise<ClusterFacts>;
  /** The buckets that the endpoint covers; undefined if they cannot be listed. */
  buckets(): Promise<readonly string[] | undefined>;
}

export type Labels<S> = Readonly<Record<string, (subject: S, context: AdminContext) => string | number>>;

/** The name after the group's prefix: the same in both versions, or by version. */
type Names = string | { readonly v2?: string; readonly v3?: string };
/**
 * Returns a sample's value. A boolean becomes 1 or 0. undefined means that the quantity was not measured, and omits the
 * sample.
 */
type Measure<S> = (subject: S) => number | boolean | undefined;

export interface Metric<S> {
  readonly type: 'gauge' | 'counter';
  readonly names: Names;
  readonly help: string;
  readonly measure: Measure<S>;
}

const ofType =
  (type: Metric<unknown>['type']) =>
  <S>(names: Names, help: string, measure: Measure<S>): Metric<S> => ({ type, names, help, measure });
export const gauge = ofType('gauge');
export const counter = ofType('counter');

type Subjects<S> = (scrape: Scrape) => Promise<readonly S[]> | readonly S[];

interface Declaration<S> {
  readonly v2?: {
    readonly endpoints: readonly V2Endpoint[];
    readonly prefix: string;
    readonly labels: Labels<S>;
  };
  /** `prefix` defaults to one that is derived from the path: `/system/drive` gives `minio_system_drive_`. */
  readonly v3?: { readonly path: string; readonly prefix?: string; readonly labels: Labels<S> };
  readonly metrics: readonly Metric<S>[];
}

export interface Descriptor {
  readonly name: string;
  readonly type: 'gauge' | 'counter';
  readonly help: string;
  readonly labels: readonly string[];
}

export interface Family extends Descriptor {
  /** Label values are in the order of `labels`. */
  readonly samples: Iterable<readonly [labelValues: readonly string[], value: number]>;
}

export interface MetricGroup {
  readonly endpoints: readonly V2Endpoint[];
  readonly path: string | undefined;
  describe(version: ApiVersion): Descriptor[];
  collect(version: ApiVersion, scrape: Scrape): Promise<Family[]>;
}

/**
 * Declares metrics that have one sample for each subject, such as a node, a drive or a bucket. It is curried, so that
 * TypeScript infers the subject type `S` from the first call before it checks the declaration.
 */
export const metricGroup =
  <S>(subjects: Subjects<S>) =>
  (declaration: Declaration<S>): MetricGroup =>
    groupOf(subjects, declaration);

function groupOf<S>(subjectsOf: Subjects<S>, declaration: Declaration<S>): MetricGroup {
  const { v2, v3, metrics } = declaration;
  const labelsOf = (version: ApiVersion): [string, Labels<S>[string]][] =>
    Object.entries(declaration[version]?.labels ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  const named = (version: ApiVersion): [Descriptor, Measure<S>][] => {
    const prefix = version === 'v2' ? v2?.prefix : v3 && (v3.prefix ?? `minio${v3.path.replaceAll(/[/-]/g, '_')}_`);
    const labels = labelsOf(version).map(([name]) => name);
    return metrics.flatMap(({ type, names, help, measure }): [Descriptor, Measure<S>][] => {
      const name = typeof names === 'string' ? names : names[version];
      return prefix === undefined || name === undefined ? [] : [[{ name: prefix + name, type, help, labels }, measure]];
    });
  };
  return {
    endpoints: v2?.endpoints ?? [],
    path: v3?.path,
    describe: (version) => named(version).map(([descriptor]) => descriptor),
    async collect(version, scrape) {
      const subjects = await subjectsOf(scrape);
      const labels = labelsOf(version);
      function* samples(measure: Measure<S>): Generator<readonly [string[], number]> {
        for (const subject of subjects) {
          // Fields that a node with an older release lacks may arrive as null, or produce NaN.
          const value = Number(measure(subject) ?? Number.NaN);
          if (!Number.isNaN(value)) yield [labels.map(([, label]) => String(label(subject, scrape.context))), value];
        }
      }
      return named(version).map(([descriptor, measure]) => ({ ...descriptor, samples: samples(measure) }));
    },
  };
}

/** A subject that belongs to one node. */
export interface OfNode {
  readonly node: NodeReport;
}

/**
 * The `server` label. NODE_LABEL names the node that a quantity belongs to. CLUSTER_LABEL, for quantities of the whole
 * cluster, names the node that serves the scrape.
 */
export const NODE_LABEL: Labels<OfNode> = { server: ({ node }) => node.endpoint };
export const CLUSTER_LABEL: Labels<unknown> = { server: (_, { nodes }) => nodes.self };

/** The subjects of a group: what `of` finds in each node's report. */
export const perNode =
  <T extends object>(of: (node: NodeReport) => readonly T[]) =>
  async (scrape: Scrape): Promise<(T & OfNode)[]> =>
    (await scrape.nodes()).flatMap((node) => of(node).map((subject) => ({ ...subject, node })));

export const eachNode = perNode(() => [{}]);

export const sum = <T>(items: readonly T[], of: (item: T) => number): number =>
  items.reduce((total, item) => total + of(item), 0);
