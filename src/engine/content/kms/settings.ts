/** KMS settings from MinIO's environment variables. */
import { expandRanges, hasRange, UsageError } from '../../../shared/base/index.js';
import type { KesSettings } from './kes/kes.js';
import type { Credentials } from './kes/identity.js';
import type { Kms } from './kms.js';
import { parseKmsKeys, type KmsTexts } from './own-keys.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** Plain data, so that the settings can be sent to other processes. */
export interface KmsSettings extends KmsTexts {
  readonly kes?: KesSettings | undefined;
}

const KES = 'MINIO_KMS_KES_';
const OWN = ['MINIO_KMS_SECRET_KEY', 'MINIO_KMS_MASTER_KEY'] as const;

/**
 * Reads either the static keys (MINIO_KMS_SECRET_KEY, and MINIO_KMS_MASTER_KEY, which MinIO used until 2021) or the KES
 * settings (MINIO_KMS_KES_*). Throws a UsageError if they are invalid, or if both kinds are set.
 *
 * @param authorities additional CA certificates (PEM) for verifying the KES servers
 */
export function kmsSettings(environment: Environment, authorities: readonly string[]): KmsSettings {
  const valueOf = (name: string): string | undefined => (environment[name] ?? '').trim() || undefined;
  const [secret, master] = OWN.map(valueOf);
  if (!Object.keys(environment).some((name) => name.startsWith(KES) && valueOf(name) !== undefined)) {
    parseKmsKeys({ secret, master });
    return { secret, master };
  }
  const own = OWN.find((name) => valueOf(name) !== undefined);
  if (own !== undefined)
    throw new UsageError(
      `conflicting KMS settings: both ${own} and ${KES}* are set`,
      'unset the one that the MinIO server did not use; only one KMS can be configured',
    );
  const needed = (name: string, meaning: string): string => {
    const value = valueOf(KES + name);
    if (value !== undefined) return value;
    throw new UsageError(`${KES}${name} is required when other ${KES}* variables are set`, `set it to ${meaning}`);
  };
  return {
    kes: {
      endpoints: endpointsIn(needed('ENDPOINT', 'https://HOST:7373')),
      keyName: needed('KEY_NAME', 'the name of the default encryption key'),
      credentials: credentialsIn((name) => valueOf(KES + name), needed),
      authorities,
      authorityPath: valueOf(`${KES}CAPATH`),
    },
  };
}

/** Undefined if no KMS is configured. Throws a UsageError. */
export async function openKms(settings: KmsSettings): Promise<Kms | undefined> {
  if (settings.kes === undefined) return parseKmsKeys(settings);
  const { KesKms } = await import('./kes/kes.js');
  return KesKms.open(settings.kes);
}

function endpointsIn(text: string): readonly string[] {
  const endpoints = text
    .split(',')
    .map((one) => one.trim().replace(/\/+$/, ''))
    .filter((one) => one !== '')
    .flatMap((one) => (hasRange(one) ? expandRanges(one).labels : [one]));
  const wrong = endpoints.find((one) => !one.startsWith('https://') || !URL.canParse(one));
  if (wrong === undefined && endpoints.length > 0) return endpoints;
  throw new UsageError(
    `${KES}ENDPOINT contains "${wrong ?? text}", which is not an https URL`,
    'use https://HOST:7373, a comma-separated list, or a range such as https://kes{1...3}:7373',
  );
}

function credentialsIn(
  valueOf: (name: string) => string | undefined,
  needed: (name: string, meaning: string) => string,
): Credentials {
  const apiKey = valueOf('API_KEY');
  const ofFiles = ['CERT_FILE', 'KEY_FILE', 'KEY_PASSWORD'].find((name) => valueOf(name) !== undefined);
  if (apiKey === undefined)
    return {
      certFile: needed('CERT_FILE', 'the client certificate for the KES server, or set MINIO_KMS_KES_API_KEY'),
      keyFile: needed('KEY_FILE', 'the private key of MINIO_KMS_KES_CERT_FILE'),
      password: valueOf('KEY_PASSWORD'),
    };
  if (ofFiles === undefined) return { apiKey };
  throw new UsageError(
    `${KES}API_KEY and ${KES}${ofFiles} are both set, but the server can present only one client certificate`,
    'unset one of them',
  );
}
