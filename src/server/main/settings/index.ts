/** Parses and validates the server's environment variables. */
import { EXAMPLE_CREDENTIALS, parseGoDurationMs, switchOf, UsageError, type Log } from '../../../shared/base/index.js';
import type { RootUser } from '../../iam/index.js';
import { TrustedProxies } from '../../../shared/net/index.js';
import { IS_WINDOWS } from '../../../shared/platform/index.js';
import {
  DEFAULT_CREDENTIAL,
  keyFrom,
  missingFile,
  ROOT_VARIABLES,
  withFiles,
  type Environment,
} from '../../../shared/service/index.js';
import { isSwitchedOn } from './validate.js';

export { checkCompression, compressionIn } from './compression.js';
export { publicUrls, sharesPublicOrigin } from './console.js';
export { defaultBuckets, type DefaultBucket } from './default-buckets.js';
export { policyRules } from './policy-rules.js';
export { clientCaCertificates } from './identities.js';
export * from './old-config.js';
export * from './served.js';
export { givenVariables, validateEnvironment, logEnvironmentReport } from './validate.js';
export { driveArguments, splitWords, withFiles, wordsOf, type Environment } from '../../../shared/service/index.js';

export const DEFAULT_ACCESS_KEY = DEFAULT_CREDENTIAL;
export const DEFAULT_SECRET_KEY = DEFAULT_CREDENTIAL;

export interface RootKeys {
  readonly accessKey: string;
  readonly secretKey: string;
  /** True if the well-known default credentials are in use, whether or not they were configured. */
  readonly areDefaults: boolean;
  /** True if no credentials were configured. The default ones then work only for clients on this machine. */
  readonly isRootLocalOnly: boolean;
}

export const SET_ROOT_CREDENTIALS = 'set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD (at least 3 and 8 characters)';

/**
 * The root credentials, from MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, from their older names MINIO_ACCESS_KEY and
 * MINIO_SECRET_KEY, or from the files that the matching *_FILE variables name. Throws a UsageError if one of a pair is
 * missing or too short, if the password is a published example, or if a file that should contain them does not exist.
 */
export async function rootKeys(given: Environment): Promise<RootKeys> {
  const environment = await withFiles(given);
  const accessKey = keyFrom(environment, ROOT_VARIABLES.accessKey);
  const secretKey = keyFrom(environment, ROOT_VARIABLES.secretKey);
  if (accessKey === undefined && secretKey === undefined) {
    const missing = missingFile(environment);
    if (missing !== undefined)
      throw new UsageError(
        `${missing} refers to ${environment[missing]}, which does not exist, and no root credentials are set: ` +
          'the server would use the default credentials',
        `set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, create the file, or unset ${missing}`,
      );
    // The container image sets this variable. The default credentials work only from localhost, so they would be
    // useless through a container's published port.
    if (isSwitchedOn(environment['MTS_REQUIRE_CREDENTIALS'] ?? ''))
      throw new UsageError('no root credentials are set', SET_ROOT_CREDENTIALS);
    return { accessKey: DEFAULT_ACCESS_KEY, secretKey: DEFAULT_SECRET_KEY, areDefaults: true, isRootLocalOnly: true };
  }
  if (accessKey === undefined)
    throw new UsageError(
      `${secretKey?.from ?? ''} is set, but the root user name is missing`,
      'also set MINIO_ROOT_USER (at least 3 characters)',
    );
  if (secretKey === undefined)
    throw new UsageError(
      `${accessKey.from} is set, but the root password is missing`,
      'also set MINIO_ROOT_PASSWORD (at least 8 characters)',
    );
  checkKeys(accessKey.value, secretKey.value, { access: accessKey.from, secret: secretKey.from });
  if (Object.values<string>(EXAMPLE_CREDENTIALS).includes(secretKey.value))
    throw new UsageError(
      `the password from ${secretKey.from} is a published example`,
      'set MINIO_ROOT_PASSWORD to a password of your own. If the server has run with the example, also set ' +
        'MINIO_ROOT_USER_OLD and MINIO_ROOT_PASSWORD_OLD to the former credentials for one start',
    );
  return {
    accessKey: accessKey.value,
    secretKey: secretKey.value,
    areDefaults: accessKey.value === DEFAULT_ACCESS_KEY && secretKey.value === DEFAULT_SECRET_KEY,
    isRootLocalOnly: false,
  };
}

/**
 * The previous root credentials, from MINIO_ROOT_USER_OLD and MINIO_ROOT_PASSWORD_OLD or their older names. Throws a
 * UsageError.
 */
export function formerRoot(environment: Environment): RootUser | undefined {
  const accessKey = keyFrom(environment, ['MINIO_ROOT_USER_OLD', 'MINIO_ACCESS_KEY_OLD']);
  const secretKey = keyFrom(environment, ['MINIO_ROOT_PASSWORD_OLD', 'MINIO_SECRET_KEY_OLD']);
  if (accessKey === undefined && secretKey === undefined) return undefined;
  if (accessKey !== undefined && secretKey !== undefined)
    return { accessKey: accessKey.value, secretKey: secretKey.value };
  throw new UsageError(
    `${(accessKey ?? secretKey)?.from ?? ''} is set, but the previous root credentials are incomplete`,
    'set both MINIO_ROOT_USER_OLD and MINIO_ROOT_PASSWORD_OLD, or neither',
  );
}

/**
 * Throws a UsageError if a key is too short, or if the access key has a character that is reserved in signatures.
 * @param names where each key came from, such as a variable's name, for the error message
 */
export function checkKeys(
  accessKey: string,
  secretKey: string,
  names: { readonly access: string; readonly secret: string },
): void {
  if (accessKey.length < 3)
    throw new UsageError(
      `the user name from ${names.access} has ${accessKey.length} characters, but at least 3 are required`,
      'choose a longer one',
    );
  if (/[=,\r\n]/.test(accessKey))
    throw new UsageError(
      `the user name from ${names.access} contains a line break, "=" or ",", which are reserved in request ` +
        'signatures',
      'use only letters, digits and hyphens',
    );
  if (secretKey.length < 8)
    throw new UsageError(
      `the password from ${names.secret} has ${secretKey.length} characters, but at least 8 are required`,
      'choose a longer one',
    );
}

/** The domains for virtual-hosted-style requests, from MINIO_DOMAIN. */
export const domains = ({ MINIO_DOMAIN: text }: Environment): string[] => listed(text);

/**
 * The proxies whose forwarded headers are believed, from MTS_TRUSTED_PROXIES: empty for `none`, undefined if it is not
 * set. Throws a UsageError.
 */
export function trustedProxies({ MTS_TRUSTED_PROXIES: text }: Environment): readonly string[] | undefined {
  const networks = listed(text);
  if (networks.length === 0) return undefined;
  if (networks.join() === 'none') return [];
  try {
    new TrustedProxies(networks);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      `MTS_TRUSTED_PROXIES is invalid: ${error.message}`,
      'list the addresses of your reverse proxies, such as 10.0.0.5,192.168.1.0/24, or set it to none',
    );
  }
  return networks;
}

const listed = (text = ''): string[] =>
  text
    .toLowerCase()
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

/**
 * Whether all new objects are encrypted, from MINIO_KMS_AUTO_ENCRYPTION or its older name. Throws a UsageError if the
 * variable is on but no KMS is configured.
 */
export function encryptsAll(environment: Environment): boolean {
  const setting = keyFrom(environment, ['MINIO_KMS_AUTO_ENCRYPTION', 'MINIO_SSE_AUTO_ENCRYPTION']);
  if (setting === undefined || !isSwitchedOn(setting.value)) return false;
  if (keyFrom(environment, ['MINIO_KMS_SECRET_KEY', 'MINIO_KMS_KES_ENDPOINT']) !== undefined) return true;
  throw new UsageError(
    `${setting.from} is set, but no KMS is configured`,
    'set MINIO_KMS_SECRET_KEY to NAME:KEY, where KEY is 32 bytes in base64, or MINIO_KMS_KES_ENDPOINT',
  );
}

const FINISH_LIMIT_MS = 30_000;

/**
 * The grace period for requests in flight after the first signal, from MINIO_SHUTDOWN_TIMEOUT; 30 s by default, as in
 * MinIO. Throws a UsageError.
 */
export const shutdownTimeoutMs = (environment: Environment): number =>
  durationMs(environment, 'MINIO_SHUTDOWN_TIMEOUT', FINISH_LIMIT_MS);

/** Parses Go's duration format: `1h30m`. */
function durationMs(environment: Environment, name: string, otherwise: number): number {
  const text = (environment[name] ?? '').trim();
  if (text === '') return otherwise;
  const ms = parseGoDurationMs(text);
  if (ms === undefined || ms < 0)
    throw new UsageError(`${name} is ${text}, which is not a valid duration`, 'use a value such as 30s, 10m or 1h');
  return ms;
}

/**
 * How many processes serve requests, from MTS_REQUEST_WORKERS. With 1, the server is a single process. A higher number
 * is the number of worker processes that run in addition to the main process. Throws a UsageError.
 */
export function requestWorkers(environment: Environment): number | 'auto' {
  const text = environment['MTS_REQUEST_WORKERS'] ?? '';
  if (text === '' || text === 'auto') return IS_WINDOWS ? 1 : 'auto';
  if (IS_WINDOWS && text !== '1')
    throw new UsageError(`MTS_REQUEST_WORKERS is ${text}, but on Windows the server is one process`, 'unset it');
  if (/^[1-9]\d?$/.test(text)) return Number(text);
  throw new UsageError(
    `MTS_REQUEST_WORKERS is ${text}, which is not a valid number of processes`,
    'set it to a number from 1 to 99, or to auto',
  );
}

/**
 * The length of a day in lifecycle rules, from MTS_LIFECYCLE_DAY; undefined for a real day. Logs a warning if it is
 * set, because a shorter day makes objects expire early. Throws a UsageError.
 */
export function lifecycleDayMs(environment: Environment, log: Log): number | undefined {
  const ms = durationMs(environment, 'MTS_LIFECYCLE_DAY', 0);
  const text = environment['MTS_LIFECYCLE_DAY'] ?? '';
  if (text.trim() === '') return undefined;
  if (ms < 1000)
    throw new UsageError(`MTS_LIFECYCLE_DAY is ${text}, which is less than a second`, 'set it to 10s, or unset it');
  log.warn(`lifecycle test mode: a day in lifecycle rules lasts ${text}, and expired objects are permanently deleted`, {
    from: 'MTS_LIFECYCLE_DAY',
  });
  return ms;
}

/** Whether the console is enabled, from MINIO_BROWSER; on by default. Throws a UsageError. */
export function hasConsole({ MINIO_BROWSER: text = '' }: Environment): boolean {
  const isOn = text.trim() === '' ? true : switchOf(text.trim());
  if (isOn === undefined) throw new UsageError(`MINIO_BROWSER is ${text}, which is neither on nor off`);
  return isOn;
}

/** The console's own listen address; empty if the console shares the server's address. */
export const consoleAddress = ({ MINIO_CONSOLE_ADDRESS: text = '' }: Environment): string => text.trim();
