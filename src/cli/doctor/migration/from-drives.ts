/**
 * Reads which features and settings a deployment uses (its inventory) from its drives. They are opened read-only, so
 * MinIO may be running on them.
 */
import type { Log } from '../../../shared/base/index.js';
import { openStored, type Environment } from '../../../shared/config/index.js';
import { kmsSettings, openDocument, openKms } from '../../../engine/content/index.js';
import { listsSites, parseTierConfig, SITE_REPLICATION_PATH } from '../../../shared/format/index.js';
import { accountOf, sessionPolicyOf, type Document } from '../../../server/iam/index.js';
import { expandLocations, openSource, rootCredential, type OpenedSource } from '../../offline/index.js';
import { fileSystemAt, UNKNOWN_FILE_SYSTEM } from '../../../shared/platform/index.js';
import { mapLimited } from '../requests.js';
import { Gaps, type Inventory } from './inventory.js';

const POLICIES = 'config/iam/policies/';
const ACCESS_KEYS = 'config/iam/service-accounts/';

const ENCRYPTED = "it is encrypted: run the command with the server's environment, or against its alias";

/**
 * Throws a UsageError if `paths` are not valid drives.
 *
 * @param environment this command's environment variables. To read encrypted settings, they must include the server's
 * root credentials or KMS settings.
 */
export async function driveInventory(
  paths: readonly string[],
  environment: Environment,
  log: Log,
  signal: AbortSignal,
): Promise<Inventory> {
  const source = await openSource(paths, log);
  try {
    return await inventoryOf(source, paths, environment, signal);
  } finally {
    await source.close();
  }
}

function fileSystemName(path: string): string {
  try {
    return fileSystemAt(path).name;
  } catch {
    // One missing or failing drive must not fail the inventory, which is read from the other drives.
    return UNKNOWN_FILE_SYSTEM.name;
  }
}

async function inventoryOf(
  source: OpenedSource,
  paths: readonly string[],
  environment: Environment,
  signal: AbortSignal,
): Promise<Inventory> {
  const { store, system } = source;
  const gaps = new Gaps();
  const kms = await gaps.read('KMS', () => openKms(kmsSettings(environment, [])));
  const list = async (prefix: string): Promise<string[]> => {
    const found = [];
    for await (const { path } of system.list(prefix)) found.push(path);
    return found;
  };
  const open = async (path: string): Promise<Uint8Array> => {
    const keys = { kms, rootCredential: rootCredential(environment) };
    const stored = await system.read(path);
    if (stored === undefined) throw new Error(`${path} was removed while it was read`);
    const opened = await openDocument(stored, path, keys);
    if (opened === undefined) throw new Error(`${path}: ${ENCRYPTED}`);
    return opened;
  };
  const has = async (path: string): Promise<boolean> => (await system.find(path)) !== undefined;
  const notOnDrives = 'they are not stored on the drives: check the alias of the running server';
  // Report the variables and flags as unknown. This command's own environment is assessed, but the server may run with
  // other variables.
  gaps.all.push({ feature: 'environment variables', reason: notOnDrives });
  gaps.all.push({ feature: 'server flags', reason: notOnDrives });
  return {
    backend: source.isErasureCoded ? 'erasure' : 'fs',
    fileSystems: new Map(expandLocations(paths).map((path) => [path, fileSystemName(path)])),
    environment,
    commandLine: undefined,
    settings: await gaps.read('stored settings', async () => {
      if (!(await has('config/config.json'))) return {};
      const stored = openStored(await open('config/config.json'));
      if (stored === undefined) throw new Error('config/config.json is not valid');
      return stored;
    }),
    buckets: await gaps.readBuckets(
      () => store.listBuckets(),
      async (name) => {
        const { documents } = await store.bucketSettings(name);
        return new Map([...documents].map(([kind, bytes]) => [kind, Buffer.from(bytes).toString()]));
      },
      signal,
    ),
    tiers: await gaps.read('tiers', async () => {
      const bytes = await system.read('config/tier-config.bin');
      if (bytes === undefined) return new Map<string, string>();
      if (bytes[0] !== 1) throw new Error('the tier configuration is encrypted: check the alias of the running server');
      return new Map([...parseTierConfig(bytes)].map(([name, { type }]) => [name, type.toLowerCase()]));
    }),
    policies: await gaps.read('policies', async () => {
      const policies = await mapLimited(await list(POLICIES), signal, async (path) => {
        const stored = JSON.parse(Buffer.from(await open(path)).toString()) as { readonly Policy?: unknown };
        return [path.slice(POLICIES.length, path.lastIndexOf('/')), stored.Policy ?? stored] as const;
      });
      return new Map(policies);
    }),
    keyPolicies: await gaps.read('access keys', async () => {
      const keys = await mapLimited(await list(ACCESS_KEYS), signal, async (path) => {
        const name = path.slice(ACCESS_KEYS.length, path.lastIndexOf('/'));
        const account = accountOf(JSON.parse(Buffer.from(await open(path)).toString()) as Document, name);
        return [name, sessionPolicyOf(account?.sessionToken ?? '')] as const;
      });
      return new Map(keys.filter(([, policy]) => policy !== undefined));
    }),
    users: await gaps.read('users', async () => (await list('config/iam/users/')).length),
    groups: await gaps.read('groups', async () => (await list('config/iam/groups/')).length),
    hasSiteReplication: await gaps.read(
      'site replication',
      async () => (await has(SITE_REPLICATION_PATH)) && listsSites(await open(SITE_REPLICATION_PATH)),
    ),
    gaps: gaps.all,
  };
}
