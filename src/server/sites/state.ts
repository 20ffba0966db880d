/** The sites that replicate with this one, as stored in MinIO's `config/site-replication/state.json`. */
import type * as Valibot from 'valibot';
import { httpOrigin, isRecord } from '../../shared/base/index.js';
import {
  defineSchema,
  readJson,
  SchemaError,
  type SchemaBuilders,
  type SchemaOutput,
} from '../../shared/encoding/index.js';

/** Documents that only mts uses. None contains a secret. */
export const OWN_PREFIX = 'config/site-replication/mts/';
export const SITES_MAX = 32;
/** The clock skew that request signatures allow. */
export const SKEW_MS = 15 * 60_000;
/** How long deletions are kept for a site that is restored from a backup. */
export const DELETIONS_KEPT_MS = 180 * 24 * 3_600_000;
const ZERO_TIME = '0001-01-01T00:00:00Z';

/** The options for one of site replication's own locks. */
export const siteLock = (name: string, timeoutMs = 30_000): { lockName: string; timeoutMs: number } => ({
  lockName: `${OWN_PREFIX}locks/${name}`,
  timeoutMs,
});

/** Milliseconds since 1970; 0 stands for Go's zero time. */
export const wireTime = (ms: number | undefined): string =>
  ms === undefined || ms <= 0 ? ZERO_TIME : new Date(ms).toISOString();

export const timeMs = (text: string | undefined): number => Math.max(Date.parse(text ?? '') || 0, 0);

/** An object of the peer protocol. Unknown fields are dropped, because MinIO's releases keep adding some. */
export function wireObject<Entries extends Valibot.ObjectEntries>(
  v: SchemaBuilders,
  entries: Entries,
): Valibot.GenericSchema<unknown, Valibot.InferOutput<Valibot.ObjectSchema<Entries, undefined>>> {
  const known = (input: unknown): unknown =>
    isRecord(input)
      ? Object.fromEntries(Object.entries(input).filter(([name]) => Object.hasOwn(entries, name)))
      : input;
  return v.pipe(v.unknown(), v.transform(known), v.fields(entries));
}

type DeepReadonly<Value> = { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };

/** The type of the values that a part of a schema accepts: `FieldOutput<typeof termField>`. */
export type FieldOutput<Field extends (v: SchemaBuilders) => Valibot.GenericSchema> = DeepReadonly<
  Valibot.InferOutput<ReturnType<Field>>
>;

export function timeField(v: SchemaBuilders) {
  const isTime = (text: string): boolean => /^\d{4}-\d\d-\d\dT/.test(text) && !Number.isNaN(Date.parse(text));
  return v.nullish(v.pipe(v.string(), v.check(isTime, 'expected an RFC 3339 time')), ZERO_TIME);
}

export const isEndpoint = (text: string): boolean => httpOrigin(text) !== undefined;

export const ENDPOINT_FORMAT = 'expected http://HOST[:PORT] or https://HOST[:PORT]';

export function siteFields(v: SchemaBuilders) {
  return {
    endpoint: v.pipe(v.string(), v.check(isEndpoint, ENDPOINT_FORMAT)),
    name: v.pipe(v.string(), v.regex(/^\P{Cc}{1,255}$/u, 'expected 1 to 255 characters without control characters')),
    // The ID is restricted because it becomes part of paths and ARNs.
    deploymentID: v.pipe(v.string(), v.regex(/^[\w-]{1,64}$/, 'expected a deployment ID')),
    sync: v.nullish(v.oneOf(['', 'enable', 'disable']), ''),
    defaultbandwidth: v.nullish(
      wireObject(v, {
        bandwidthLimitPerBucket: v.nullish(v.pipe(v.number(), v.safeInteger(), v.minValue(0)), 0),
        set: v.nullish(v.boolean(), false),
        updatedAt: timeField(v),
      }),
      {},
    ),
    'replicate-ilm-expiry': v.nullish(v.boolean(), false),
  };
}

export const siteSchema = defineSchema((v) => wireObject(v, siteFields(v)));
export type Site = SchemaOutput<typeof siteSchema>;

/** Sites by deployment ID, as a list sorted by name. */
export function sitesField(v: SchemaBuilders) {
  return v.pipe(
    v.nullish(v.dictionary(v.string(), siteSchema()), {}),
    v.check((sites) => sites.size <= SITES_MAX, `expected at most ${SITES_MAX} sites`),
    v.check((sites) => [...sites].every(([id, site]) => id === site.deploymentID), 'expected deployment IDs as keys'),
    v.transform((sites): readonly Site[] => sortedSites([...sites.values()])),
  );
}

export const sortedSites = (sites: readonly Site[]): Site[] => sites.toSorted((a, b) => (a.name < b.name ? -1 : 1));

export const wireSites = (sites: readonly Site[]): Record<string, Site> =>
  Object.fromEntries(sites.map((site) => [site.deploymentID, site]));

export interface SiteState {
  readonly self: Site;
  /** All sites, this one included. */
  readonly sites: readonly Site[];
  /** The other sites; at least one. */
  readonly peers: readonly Site[];
  readonly updatedMs: number;
}

export const findSite = (sites: readonly Site[] | undefined, deploymentId: string): Site | undefined =>
  sites?.find(({ deploymentID }) => deploymentID === deploymentId);

export const idsOf = (sites: readonly Site[]): string[] => sites.map(({ deploymentID }) => deploymentID);

/** The `sites` that are not among `others`, compared by deployment ID. */
export const sitesExcept = (sites: readonly Site[] = [], others: readonly Site[] = []): Site[] =>
  sites.filter(({ deploymentID }) => findSite(others, deploymentID) === undefined);

export const replicatesExpiry = ({ sites }: SiteState): boolean => sites.some((site) => site['replicate-ilm-expiry']);

const stateSchema = defineSchema((v) =>
  wireObject(v, {
    version: v.literal(1, 'expected version 1'),
    srState: wireObject(v, { peers: sitesField(v), updatedAt: timeField(v) }),
  }),
);

export function stateOf(sites: readonly Site[], deploymentId: string, updatedMs: number): SiteState | undefined {
  const self = findSite(sites, deploymentId);
  const peers = sites.filter((site) => site !== self);
  return self === undefined || peers.length === 0 ? undefined : { self, sites, peers, updatedMs };
}

/** Returns undefined if the site has no peers, and the reason if the document cannot be used. */
export function decodeState(bytes: Uint8Array | undefined, deploymentId: string): SiteState | string | undefined {
  if (bytes === undefined) return undefined;
  try {
    const { peers, updatedAt } = readJson(stateSchema, bytes).srState;
    if (peers.length > 0 && findSite(peers, deploymentId) === undefined)
      return `it does not list this deployment (${deploymentId})`;
    return stateOf(peers, deploymentId, timeMs(updatedAt));
  } catch (error) {
    if (error instanceof SchemaError) return error.message;
    throw error;
  }
}

export function encodeState({ self, sites, updatedMs }: SiteState, serviceAccountAccessKey: string): Uint8Array {
  const srState = { name: self.name, peers: wireSites(sites), serviceAccountAccessKey, updatedAt: wireTime(updatedMs) };
  return Buffer.from(JSON.stringify({ version: 1, srState }));
}
