/**
 * Checks which features a server supports. Callers check first where a server without the feature would not reject the
 * request, but accept it and do something else, such as ignore the size filter of a lifecycle rule.
 */
import { isRecord, UsageError } from '../base/index.js';
import type { ServerInfo } from './admin/types.js';
import { readText } from './body.js';
import type { S3 } from './s3.js';

/** The oldest release with which site replication is tested. */
const OLDEST_SITE_RELEASE = '2023-08-23';

async function adminJson(s3: S3, path: string): Promise<Readonly<Record<string, unknown>>> {
  const { body } = await s3.request({ method: 'GET', plainPath: `/minio/admin/v3/${path}` });
  const value: unknown = JSON.parse(await readText(body));
  return isRecord(value) ? value : {};
}

/** The release date of the oldest MinIO node, as YYYY-MM-DD. mts and builds from source have none. */
export async function minioRelease(s3: S3): Promise<string | undefined> {
  const { servers = [] } = (await adminJson(s3, 'info')) as Partial<ServerInfo>;
  return servers
    .flatMap(({ mts, version = '' }) => (mts ? [] : (/\d{4}-\d\d-\d\d/.exec(version)?.[0] ?? [])))
    .sort()[0];
}

export async function hasPeerSites(s3: S3): Promise<boolean> {
  return (await adminJson(s3, 'site-replication/info'))['enabled'] === true;
}

/**
 * Throws a UsageError unless the server can replicate with an mts site; the hint names another way to migrate. It also
 * throws if the server cannot be asked.
 */
export async function requireJoinable(
  s3: S3,
  { replicatesExpiry }: { readonly replicatesExpiry: boolean },
): Promise<void> {
  const release = await minioRelease(s3);
  const server = `${s3.alias.name} runs ${release === undefined ? 'an unknown release' : `MinIO RELEASE.${release}`}`;
  const tooOld = new UsageError(
    `${server}, but site replication needs mts or MinIO RELEASE.${OLDEST_SITE_RELEASE} or later.`,
    'Upgrade MinIO first, or migrate in place or to new drives: see docs/migration.md.',
  );
  if (release !== undefined && release < OLDEST_SITE_RELEASE) throw tooOld;
  const info = await adminJson(s3, 'site-replication/metainfo');
  if (info['mts'] === true || 'ILMExpiryRules' in info) return;
  if (release === undefined) throw tooOld;
  if (replicatesExpiry)
    throw new UsageError(
      `${server}, which cannot replicate lifecycle expiration rules.`,
      'Join the sites without --replicate-ilm-expiry, and copy the rules with "mts ilm rule export" and "mts ilm rule import".',
    );
}

/**
 * True if the server accepts the ID and time of a version from a client. Other services ignore those headers, and take
 * the requests for ordinary writes and deletions. Throws UsageError if the server cannot be identified.
 */
export const acceptsReplicas = (s3: S3, signal?: AbortSignal): Promise<boolean> => s3.runs(['mts', 'minio'], signal);

/** Maps an XML element of a lifecycle rule to the date of the first MinIO release that supports it. */
const LIFECYCLE_ELEMENTS: Readonly<Record<string, string>> = {
  ObjectSizeGreaterThan: '2023-12-02',
  ObjectSizeLessThan: '2023-12-02',
  DelMarkerExpiration: '2024-05-01',
};

/**
 * An element of a lifecycle configuration that the server would ignore, with the first release that knows it.
 * @param release gives the date of the server's MinIO release; if that is undefined, every element counts as known
 */
export async function unknownLifecycleElement(
  document: string,
  release: () => Promise<string | undefined>,
): Promise<{ readonly element: string; readonly since: string } | undefined> {
  for (const [element, since] of Object.entries(LIFECYCLE_ELEMENTS))
    if (document.includes(`<${element}>`) && ((await release()) ?? since) < since) return { element, since };
  return undefined;
}
