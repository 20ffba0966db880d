/**
 * Builds a zip archive of a cluster's state that is safe to share. A setting's value is withheld unless it is the
 * default or its type cannot hold a secret. Withheld values that are likely to be secrets (see SECRET_NAME) are also
 * removed from every other file in the archive. So are the credentials and paths of URLs.
 */
import { errorMessage, sanitize } from '../../shared/base/index.js';
import { loadConfiguration, type Admin, type ServerInfo } from '../../shared/client/index.js';
import { settingNamed, subsystemNamed } from '../../shared/config/index.js';
import { writeZip } from '../../shared/encoding/index.js';
import { examine } from './examine.js';

const REDACTED = '*REDACTED*';
const TIMEOUT_MS = 30_000;
const LOG_LINES = 1000;
/** How long the log is read. It is an endless stream, but the stored lines arrive at once. */
const LOG_WAIT_MS = 2000;
/** The types of settings that cannot hold a secret: numbers, durations, ranges and choices. */
const PLAIN_TYPE = /^(number|count|duration|parity)$|\.\.|\|/;
/**
 * If the name of a setting or environment variable matches this pattern, its withheld value is also redacted wherever
 * it occurs in the other files. Names of URL settings match too, because a URL may have a token in its path.
 */
const SECRET_NAME = /pass|secret|token|key|credential|seed|dsn|connection|license|jwt|url|endpoint/i;
/** Shorter secrets are not searched for, because they would match ordinary text. */
const SECRET_LENGTH_MIN = 6;

/**
 * Matches a URL with a path or query, and captures its `://host`. Searching for a setting's value is not enough,
 * because a server may log the URL in a rewritten form.
 */
const URL_WITH_PATH = /(:\/\/[^\s/?#"']+)[/?#][^\s"']+/g;

/** The credentials in a URL. The user name is included, because it can be a token. */
const URL_CREDENTIALS = /:\/\/[^\s/?#"]+@/g;

export interface SupportBundle {
  readonly archive: Buffer;
  /** The files that are missing from the archive, each with the reason. */
  readonly omissions: readonly string[];
}

/** Throws if the server is unreachable or denies `admin:ServerInfo`. */
export async function supportBundle(admin: Admin, interrupt: AbortSignal): Promise<SupportBundle> {
  const { secretKey, sessionToken = '' } = await admin.s3.refreshCredentials();
  const secrets = new Set([secretKey, sessionToken]);
  const withhold = (name: string, value: string): string => {
    if (SECRET_NAME.test(name)) secrets.add(value);
    return value === '' ? '' : REDACTED;
  };
  // Run the checks before any other request: only a new TLS connection shows the certificate that they examine.
  const findings = await examine(admin, { ignored: [], timeoutMs: TIMEOUT_MS, signal: interrupt });
  const signal = AbortSignal.any([interrupt, AbortSignal.timeout(TIMEOUT_MS)]);
  const info = admin.info(signal);
  const sources: Record<string, () => Promise<unknown>> = {
    'doctor.json': () => Promise.resolve(findings),
    'info.json': async () => withoutVariables(await info, withhold),
    'storage.json': () => admin.storageInfo(signal),
    'usage.json': () => admin.dataUsage(signal),
    'settings.json': () => settingsOf(admin, withhold, signal),
    'log.json': () => logOf(admin, signal),
    'metrics-cluster.txt': () => admin.metrics('cluster', signal),
    'metrics-node.txt': () => admin.metrics('node', signal),
  };
  const omissions: string[] = [];
  const files = await Promise.all(
    Object.entries(sources).map(async ([name, read]) => {
      try {
        return [[name, await read()] as const];
      } catch (error) {
        omissions.push(`${name}: ${errorMessage(error)}`);
        return [];
      }
    }),
  );
  const known = [...secrets].filter(({ length }) => length >= SECRET_LENGTH_MIN).sort((a, b) => b.length - a.length);
  const nodes = await info.then(
    ({ servers }) => new Set(servers?.map(({ endpoint }) => `://${endpoint}`)),
    () => new Set<string>(),
  );
  const clean = (text: string, name = ''): string => {
    // Redact URLs first: once a known secret at the start of a URL is replaced, the rest is no longer recognizable.
    const withoutUrls = sanitize(text, { name, isJsonValue: true })
      .replace(URL_CREDENTIALS, `://${REDACTED}@`)
      // The nodes' own URLs keep their paths, which name their drives.
      .replace(URL_WITH_PATH, (url, origin: string) => (nodes.has(origin) ? url : `${origin}/${REDACTED}`));
    return known.reduce((rest, secret) => rest.replaceAll(secret, REDACTED), withoutUrls);
  };
  const entries = [...files.flat(), ['omissions.txt', omissions.join('\n')] as const].map(([name, content]) => ({
    name,
    bytes: Buffer.from(
      typeof content === 'string'
        ? clean(content)
        : JSON.stringify(content, (key, value: unknown) => (typeof value === 'string' ? clean(value, key) : value), 2),
    ),
  }));
  return { archive: writeZip(entries), omissions };
}

type Withhold = (name: string, value: string) => string;

/** Redacts the values of all environment variables, because MinIO itself redacts only a few. */
function withoutVariables(info: ServerInfo, withhold: Withhold): ServerInfo {
  const servers = (info.servers ?? []).map((server) => ({
    ...server,
    minio_env_vars: Object.fromEntries(
      Object.entries(server.minio_env_vars ?? {}).map(([name, value]) => [name, withhold(name, value)]),
    ),
  }));
  return { ...info, servers };
}

async function settingsOf(
  { s3 }: Admin,
  withhold: Withhold,
  signal: AbortSignal,
): Promise<Record<string, Record<string, string>>> {
  const { Configuration, readShown } = await loadConfiguration();
  const targets = readShown(await new Configuration(s3).export(signal)).map(({ subSystem, target, kv }) => {
    const subsystem = subsystemNamed(subSystem);
    const values = kv.map(({ key, value, envOverride }) => {
      const setting = subsystem && settingNamed(subsystem, key);
      const effective = envOverride?.value ?? value;
      const isPlain = setting !== undefined && (effective === setting.default || PLAIN_TYPE.test(setting.type));
      return [key, isPlain ? effective : withhold(setting?.isSecret === true ? 'secret' : key, effective)] as const;
    });
    return [target === undefined ? subSystem : `${subSystem}:${target}`, Object.fromEntries(values)] as const;
  });
  return Object.fromEntries(targets);
}

async function logOf(admin: Admin, signal: AbortSignal): Promise<unknown[]> {
  const lines = [];
  for await (const line of admin.logs({ limit: LOG_LINES, kind: 'all', durationMs: LOG_WAIT_MS, signal }))
    lines.push(line);
  return lines;
}
