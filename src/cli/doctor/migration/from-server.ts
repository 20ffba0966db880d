/** Reads which features and settings a running server uses (its inventory) with read-only admin calls. */
import { UsageError } from '../../../shared/base/index.js';
import {
  loadConfiguration,
  loadIdentities,
  readText,
  requireJoinable,
  type Admin,
} from '../../../shared/client/index.js';
import {
  MAIN_TARGET,
  settingNamed,
  subsystemNamed,
  withValues,
  type StoredSettings,
} from '../../../shared/config/index.js';
import { readZip } from '../../../shared/encoding/index.js';
import { isNoPolicy } from '../../../shared/policy/index.js';
import { orNone } from '../requests.js';
import { serverFileSystems } from './file-systems.js';
import { Gaps, type BucketInventory, type Inventory } from './inventory.js';

/** Maps each file of a bucket metadata export to the name that the same document has in `.metadata.bin`. */
const DOCUMENTS: Readonly<Record<string, string>> = {
  'policy.json': 'PolicyConfigJSON',
  'notification.xml': 'NotificationConfigXML',
  'lifecycle.xml': 'LifecycleConfigXML',
  'object-lock.xml': 'ObjectLockConfigXML',
  'versioning.xml': 'VersioningConfigXML',
  'bucket-encryption.xml': 'EncryptionConfigXML',
  'tagging.xml': 'TaggingConfigXML',
  'quota.json': 'QuotaConfigJSON',
  'replication.xml': 'ReplicationConfigXML',
  'bucket-targets.json': 'BucketTargetsConfigJSON',
  'cors.xml': 'CorsConfigXML',
};

/** Throws if the server is unreachable or denies `admin:ServerInfo`. */
export async function serverInventory(admin: Admin, signal: AbortSignal): Promise<Inventory> {
  const { s3 } = admin;
  const info = await admin.info(signal);
  const servers = info.servers ?? [];
  const gaps = new Gaps();
  const get = async <T>(path: string, query: Readonly<Record<string, string>> = {}): Promise<T | null> => {
    const { body } = await s3.request({ method: 'GET', plainPath: `/minio/admin/v3/${path}`, query, signal });
    return JSON.parse(await readText(body)) as T | null;
  };
  const { Identities } = await loadIdentities();
  const identities = new Identities(s3);
  const isMts = servers.some(({ mts }) => mts !== undefined);
  const [environment, commandLine, settings, buckets, tiers, policies, keyPolicies, users, groups, sites] =
    await Promise.all([
      gaps.read('environment variables', async () => {
        const silent = servers.find((server) => server.state === 'offline' || server.minio_env_vars === undefined);
        if (silent !== undefined) throw new Error(`node ${silent.endpoint} is offline or too old to report them`);
        return Promise.resolve(
          Object.fromEntries(servers.flatMap((server) => Object.entries(server.minio_env_vars ?? {}))),
        );
      }),
      isMts ? '' : gaps.read('server flags', () => admin.commandLines(signal).then((lines) => lines.join(' '))),
      gaps.read('stored settings', () => settingsOf(admin)),
      gaps.readBuckets(
        () => s3.listBuckets(signal),
        (name) => documentsOf(admin, name),
        signal,
      ),
      gaps.read('tiers', () => orNone(get<{ Name: string; Type: string }[]>('tier'))),
      gaps.read('policies', () => get<Record<string, unknown>>('list-canned-policies')),
      gaps.read('access keys', async () => keyPoliciesIn(await identities.export())),
      gaps.read('users', async () => Object.keys(await identities.users.list()).length),
      gaps.read('groups', async () => (await get<string[]>('groups'))?.length ?? 0),
      gaps.read('site replication', () => orNone(get<{ enabled?: boolean }>('site-replication/info'))),
    ]);
  const type = info.backend?.backendType?.toLowerCase() ?? 'gateway';
  return {
    backend: type.startsWith('erasure') ? 'erasure' : type === 'fs' ? 'fs' : 'gateway',
    // Keep this request out of the Promise.all above. Both it and the request for the server flags make MinIO generate
    // a health report, and MinIO generates only one at a time.
    fileSystems: await gaps.read('file system', () => serverFileSystems(admin, info, signal)),
    environment,
    commandLine,
    settings,
    buckets,
    tiers: tiers === undefined ? undefined : new Map((tiers ?? []).map(({ Name, Type }) => [Name, Type.toLowerCase()])),
    policies: policies === undefined ? undefined : new Map(Object.entries(policies ?? {})),
    keyPolicies,
    users,
    groups,
    hasSiteReplication: sites === undefined ? undefined : sites?.enabled === true,
    joinLimit: isMts ? undefined : await gaps.read('live migration', () => joinLimitOf(admin)),
    gaps: gaps.all,
  };
}

async function joinLimitOf({ s3 }: Admin): Promise<string | undefined> {
  try {
    await requireJoinable(s3, { replicatesExpiry: true });
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return `${error.message} ${error.hint}`;
    throw error;
  }
}

/**
 * Extracts the inline policies of access keys from an IAM export, the only call that returns all keys at once. The
 * export also contains the secret keys, which are discarded.
 */
async function keyPoliciesIn(archive: Uint8Array): Promise<ReadonlyMap<string, unknown>> {
  const file = (await readZip(archive)).find(({ name }) => name.endsWith('/svcaccts.json'));
  const keys = JSON.parse(Buffer.from(file?.bytes ?? 'null').toString()) as Record<
    string,
    { sessionPolicy?: unknown }
  > | null;
  return new Map(
    Object.entries(keys ?? {}).flatMap(([name, { sessionPolicy = null }]) =>
      isNoPolicy(sessionPolicy) ? [] : [[name, sessionPolicy] as const],
    ),
  );
}

async function settingsOf({ s3 }: Admin): Promise<StoredSettings> {
  const { Configuration, readShown } = await loadConfiguration();
  // In a configuration export, disabled targets (such as a webhook) are commented out, and enabled targets lack
  // `enable=on`. Add `enable=on` back, or the enabled targets would be assessed as disabled.
  return readShown(await new Configuration(s3).export()).reduce<StoredSettings>(
    (stored, { subSystem, target = MAIN_TARGET, kv }) =>
      withValues(
        stored,
        subSystem,
        target,
        new Map([...enabled(subSystem), ...kv.map(({ key, value }) => [key, value] as const)]),
      ),
    {},
  );
}

function enabled(name: string): (readonly [key: string, value: string])[] {
  const subsystem = subsystemNamed(name);
  return subsystem !== undefined && settingNamed(subsystem, 'enable') !== undefined ? [['enable', 'on']] : [];
}

async function documentsOf(admin: Admin, bucket: string): Promise<BucketInventory['documents']> {
  const entries = await readZip(await admin.exportBuckets(bucket));
  return new Map(
    entries.map(({ name: path, bytes }) => {
      const file = path.slice(bucket.length + 1);
      return [DOCUMENTS[file] ?? file, Buffer.from(bytes).toString()];
    }),
  );
}
