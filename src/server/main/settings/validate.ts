/** Checks the MinIO variables that are set: rejects or reports unsupported ones, and reports mistyped ones. */
import { closest, switchOf, UsageError, type Log } from '../../../shared/base/index.js';
import type { Environment } from '../../../shared/service/index.js';
import { KNOWN_SETTINGS, type KnownSetting } from './known.js';

/** Variables that Kubernetes and Docker set in every container if a service is named minio. */
const OF_ORCHESTRATOR = /_SERVICE_(HOST|PORT)(_|$)|_PORT(_\d+_(TCP|UDP)(_(PROTO|PORT|ADDR))?)?$|_ENV_/;

/** A variable that nearly matches one of these names is treated as a typo. */
const EXACT_NAMES = KNOWN_SETTINGS.flatMap(({ name, treatment }) =>
  name.endsWith('*') || treatment === 'no effect' ? [] : [name],
);
const KEY_NAMES = new Set(['MINIO_ROOT_USER', 'MINIO_ROOT_PASSWORD', 'MINIO_ACCESS_KEY', 'MINIO_SECRET_KEY']);

/**
 * Variables that protect data. If the name of one is mistyped, the server would run without the encryption or the
 * access restriction that the operator wanted.
 */
const PROTECTIVE =
  /^MINIO_(?:(?:KMS|SSE)_AUTO_ENCRYPTION|KMS_SECRET_KEY(?:_FILE)?|KMS_KES_ENDPOINT|API_ROOT_ACCESS|API_CORS_ALLOW_ORIGIN)$/;
/** On/off variables that protect data. A mistyped value would silently count as off, so it is rejected. */
const PROTECTIVE_SWITCH = /^MINIO_(?:(?:KMS|SSE)_AUTO_ENCRYPTION$|AUDIT_(?:WEBHOOK|KAFKA)_ENABLE(?:_|$))/;

/** The values of these variables are split into words as in a shell, so quotes in them are intended. */
const LISTS_OF_WORDS = new Set(['MINIO_ARGS', 'MINIO_ENDPOINTS', 'MINIO_OPTS', 'MINIO_VOLUMES']);
const QUOTES_REMEDY = 'remove the quotes if they are unintended; `docker --env-file` does not strip them';

interface EnvironmentReport {
  /** Warnings: one for each quoted value, each mistyped name, and each feature that will not work. */
  readonly missed: readonly string[];
  /** Names that have no effect. */
  readonly idle: readonly string[];
}

interface Given {
  readonly name: string;
  readonly value: string;
  readonly known: KnownSetting | undefined;
  /** The value asks for what mts does anyway, such as MINIO_UPDATE=off. */
  readonly isFulfilled: boolean;
  /** The value is an `env://` URL, from which MinIO would fetch the real value. */
  readonly isRemote: boolean;
}

/** The variables that an operator has set for MinIO, each with its row of KNOWN_SETTINGS if it has one. */
export function givenVariables(environment: Environment): Given[] {
  return Object.entries(environment).flatMap(([name, text = '']): Given[] => {
    const value = text.trim();
    if (!/^_?MINIO_/i.test(name) || value === '' || OF_ORCHESTRATOR.test(name)) return [];
    const known = knownSetting(name);
    return [{ name, value, known, isFulfilled: isFulfilled(known, value), isRemote: /^env(\+tls)?:\/\//.test(value) }];
  });
}

/**
 * Throws a UsageError if a variable must prevent the start. Otherwise returns what to log.
 * @param changes false if the server is read-only
 */
export function validateEnvironment(
  environment: Environment,
  { changes }: { readonly changes: boolean },
): EnvironmentReport {
  const given = givenVariables(environment);
  for (const { name, isRemote } of given) if (isRemote) refuseRemoteValue(name);
  const wanted = given.filter((one) => !one.isFulfilled);
  refuse(wanted.filter(({ known }) => known?.treatment === 'refused' && (changes || known.isAboutChanges !== true)));
  const mistyped = wanted.flatMap(({ name, known }) => {
    const meant = known?.name === name ? undefined : closest(name.toUpperCase(), EXACT_NAMES);
    return meant === undefined || meant === name ? [] : [{ name, meant }];
  });
  refuseMistypedKeys(environment, mistyped);
  refuseMistypedProtection(given, mistyped);
  const missing = new Map<string, string[]>();
  for (const { name, known } of wanted)
    if (known?.treatment === 'not served') missing.set(known.meaning, [...(missing.get(known.meaning) ?? []), name]);
  return {
    missed: [
      ...given
        .filter(isQuoted)
        .map(
          ({ name }) =>
            `the value of ${name} is enclosed in quotes, which are treated as part of the value: ${QUOTES_REMEDY}`,
        ),
      ...mistyped.map(({ name, meant }) => `${name} is not a known setting and has no effect; did you mean ${meant}?`),
      ...[...missing].map(([meaning, names]) => `${names.join(', ')}: ${meaning}`),
    ],
    idle: wanted.flatMap(({ name, known }) =>
      (known === undefined || known.treatment === 'no effect') && mistyped.every((one) => one.name !== name)
        ? [name]
        : [],
    ),
  };
}

export function logEnvironmentReport({ missed, idle }: EnvironmentReport, log: Log): void {
  for (const sentence of missed) log.warn(sentence);
  if (idle.length > 0) log.info(`ignoring MinIO settings that have no effect in mts: ${idle.join(', ')}`);
}

/** The first matching row of KNOWN_SETTINGS; undefined for a name that is not a known MinIO variable. */
export function knownSetting(name: string): KnownSetting | undefined {
  return KNOWN_SETTINGS.find((row) =>
    row.name.endsWith('*') ? name.startsWith(row.name.slice(0, -1)) : row.name === name,
  );
}

/** True for the values that MinIO treats as on, and for `yes`. */
export function isSwitchedOn(value = ''): boolean {
  return /^yes$/i.test(value) || switchOf(value) === true;
}

/** True if the value matches what mts does anyway. */
export function isFulfilled(known: KnownSetting | undefined, value: string): boolean {
  return known?.fulfilledBy !== undefined && isSwitchedOn(value) === (known.fulfilledBy === 'on');
}

function isQuoted({ name, value }: Given): boolean {
  return /^(["']).*\1$/s.test(value) && value.length > 1 && !LISTS_OF_WORDS.has(name);
}

/** Reports all variables at once, so that the operator need not restart once for each. */
function refuse(refused: readonly Given[]): void {
  if (refused.length === 0) return;
  const complaints = refused.map(({ name, value, known }) => {
    // Show the value only for an on/off variable, because other values may hold passwords.
    const setting = known?.fulfilledBy === undefined ? name : `${name}=${value}`;
    return `${setting} cannot be applied: ${known?.meaning ?? ''}`;
  });
  throw new UsageError(
    complaints.join('; '),
    [...new Set(refused.map(({ name, known }) => `${name}: ${known?.remedy ?? ''}`))].join('; '),
  );
}

function refuseRemoteValue(name: string): never {
  throw new UsageError(
    `${name} refers to a remote server for its value, which mts does not support`,
    `set ${name} to the value itself`,
  );
}

function refuseMistypedProtection(given: readonly Given[], mistyped: readonly { name: string; meant: string }[]): void {
  const typo = mistyped.find(({ meant }) => PROTECTIVE.test(meant) && given.every(({ name }) => name !== meant));
  if (typo !== undefined)
    throw new UsageError(
      `${typo.name} is not a known setting, and the server would run without the protection of ${typo.meant}`,
      `rename it to ${typo.meant}, or unset ${typo.name}`,
    );
  const unclear = given.find(({ name, value }) => {
    // Unlike the stored settings, automatic encryption also accepts `yes`.
    const isClear = switchOf(value) !== undefined || (name.endsWith('_AUTO_ENCRYPTION') && isSwitchedOn(value));
    return PROTECTIVE_SWITCH.test(name) && !isClear && !/^no$/i.test(value);
  });
  if (unclear !== undefined)
    throw new UsageError(
      `${unclear.name} is ${JSON.stringify(unclear.value)}, which is neither on nor off`,
      `set ${unclear.name}=on`,
    );
}

/** A typo in a credential variable must not start a server with the default credentials. */
function refuseMistypedKeys(environment: Environment, mistyped: readonly { name: string; meant: string }[]): void {
  const key = mistyped.find(({ meant }) => KEY_NAMES.has(meant));
  if (key === undefined || [...KEY_NAMES].some((name) => (environment[name] ?? '') !== '')) return;
  throw new UsageError(
    `${key.name} is not a known setting, and no root credentials are set: the server would use the default ` +
      'credentials',
    `rename it to ${key.meant}, or unset ${key.name}`,
  );
}
