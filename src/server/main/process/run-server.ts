/** The lifecycle of an `mts server` process: settings, banner, log, signals, exit code. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

import type { Log } from '../../../shared/base/index.js';
import {
  loadCaCertificates,
  loadCertificate,
  requireCertificate,
  type Certificate,
} from '../../../shared/net/index.js';
import { limitHeaps } from '../../../shared/platform/index.js';
import { followCertificate } from './certificates.js';
import { bannerFields, bannerLines, defaultKeysWarning } from './banner.js';
import { humanLog, jsonLog } from './logs.js';
import { rateLimitedLog } from './rate-limited-log.js';
import { StoppedError } from '../node/stopping.js';
import { openServer, type OpenServer } from '../server.js';
import { VERSION } from '../version.js';
import {
  driveArguments,
  isHomeClosed,
  validateEnvironment,
  logEnvironmentReport,
  requestWorkers,
  readOldConfig,
  rootKeys,
  settingsFolder,
  shutdownTimeoutMs,
  withFiles,
  withOldConfig,
  type Environment,
  type OldConfig,
} from '../settings/index.js';
import { driveOptions } from '../settings/root-drive.js';

interface RunOptions {
  /** Drive arguments; MINIO_VOLUMES is used if there are none. */
  readonly drives: readonly string[];
  /** Default MINIO_ADDRESS, else `:9000`. */
  readonly address?: string | undefined;
  /** Default ~/.minio/certs, as MinIO looks there. */
  readonly certsDir?: string | undefined;
  /** True for the `minio` command, which also accepts a `certsDir` that does not exist. */
  readonly isMinioCommand: boolean;
  /** MinIO's directory for certificates and an old `config.json`. Default ~/.minio. */
  readonly configDir?: string | undefined;
  readonly isJson: boolean;
  readonly isQuiet: boolean;
  readonly isReadOnly: boolean;
  readonly isIsolated: boolean;
  readonly endsIsolation: boolean;
  /** Pools that the operator has declared permanently lost, each given by its former drive arguments. */
  readonly withoutPools: readonly string[];
  /** The values of `--sftp`. */
  readonly sftp: readonly string[];
  /** Flags that are accepted for compatibility with scripts but have no effect. */
  readonly ignored: readonly string[];
  readonly environment: Environment;
}

/** Runs until SIGTERM, SIGINT or an admin stop request. Returns the exit code. Throws a UsageError if startup fails. */
export async function runServer(options: RunOptions): Promise<number> {
  const { isJson, isQuiet } = options;
  const log = rateLimitedLog(
    isJson ? jsonLog(process.stdout, isQuiet) : humanLog((line) => process.stderr.write(`${line}\n`), isQuiet),
  );
  const stop = signalled(log);
  let address = options.address;
  for (;;) {
    // Read the files that hold settings again at each start, because an operator may have edited them and then
    // requested a restart.
    const given = await withFiles(options.environment);
    const oldConfig = await readOldConfig(options.configDir, given, log);
    const environment = withOldConfig(given, oldConfig);
    const finishLimitMs = shutdownTimeoutMs(environment);
    address ??= nonEmpty(environment['MINIO_ADDRESS']) ?? ':9000';
    const opened = await openUnlessStopped({ ...options, environment, oldConfig }, address, log, stop.first);
    if (opened === undefined) {
      stop.remove();
      return 0;
    }
    const { server, certificate } = opened;
    const endLimits = limitHeaps();
    const unfollow = certificate && followCertificate(server, { ...certificate, log });
    const why = await Promise.race([stop.first.then(() => 'signal' as const), server.asked]);
    unfollow?.();
    endLimits();
    log.info(
      `${why === 'restart' ? "restarting at an operator's request" : 'stopping'}: finishing requests in flight ` +
        'and rejecting new ones',
    );
    void stop.second.then(() => server.close(0));
    // Reuses the port on restart, even if it was assigned automatically.
    address = `${hostPart(address)}:${server.port}`;
    await server.close(finishLimitMs);
    if (why === 'restart') continue;
    stop.remove();
    return 0;
  }
}

interface OpenOptions extends RunOptions {
  readonly oldConfig: OldConfig | undefined;
}

interface Opened {
  readonly server: OpenServer;
  readonly certificate: LoadedCertificate | undefined;
}

/** Returns undefined if the server was stopped while it waited for other nodes. */
async function openUnlessStopped(
  options: OpenOptions,
  address: string,
  log: Log,
  stopped: Promise<void>,
): Promise<Opened | undefined> {
  try {
    return await open(options, address, log, stopped);
  } catch (error) {
    if (!(error instanceof StoppedError)) throw error;
    log.info(error.message);
    return undefined;
  }
}

/** Opens the server and reports that it is up. */
async function open(options: OpenOptions, address: string, log: Log, stopped: Promise<void>): Promise<Opened> {
  const { environment, isJson, isQuiet } = options;
  const keys = await rootKeys(environment);
  const environmentReport = validateEnvironment(environment, { changes: !options.isReadOnly });
  const found = await findCertificate(options, environment['MINIO_CERT_PASSWD'], log);
  const server = await openServer({
    drives: driveArguments(options.drives, environment),
    address,
    accessKey: keys.accessKey,
    secretKey: keys.secretKey,
    isRootLocalOnly: keys.isRootLocalOnly,
    certificate: found?.certificate,
    authorities: await loadCaCertificates(certificatesFolder(options)),
    ...driveOptions(environment),
    standardClass: environment['MINIO_STORAGE_CLASS_STANDARD'],
    reducedClass: environment['MINIO_STORAGE_CLASS_RRS'],
    isReadOnly: options.isReadOnly,
    isIsolated: options.isIsolated,
    endsIsolation: options.endsIsolation,
    withoutPools: options.withoutPools,
    sftp: options.sftp,
    apply: environment['MTS_APPLY_FILE'] ? { path: environment['MTS_APPLY_FILE'], variables: environment } : undefined,
    log,
    environment,
    oldConfig: options.oldConfig,
    stopped,
    requestWorkers: requestWorkers(environment),
  });
  const banner = {
    version: VERSION,
    address: server.address,
    scheme: server.scheme,
    port: server.port,
    consolePort: server.consolePort,
    ...server.frontEnds,
    keys,
    drives: server.drives(),
    notice: server.notice,
  };
  if (isJson) log.info('server is up', bannerFields(banner));
  else if (!isQuiet) printBanner(bannerLines(banner), options.isMinioCommand);
  if (isQuiet && server.notice !== undefined) log.warn(server.notice);
  if (keys.areDefaults && (isJson || isQuiet)) log.warn(defaultKeysWarning(keys));
  logEnvironmentReport(environmentReport, log);
  void server.logUnsupportedRules({ isWhole: isJson });
  for (const flag of options.ignored) log.info(`${flag} is accepted for compatibility with MinIO and has no effect`);
  return { server, certificate: found };
}

/**
 * Test harnesses wait for MinIO's `API:` line on standard error, or on standard output, where MinIO printed it until
 * 2024. The `minio` command therefore writes that line to both, unless standard error is a terminal.
 */
function printBanner(lines: readonly string[], isMinioCommand: boolean): void {
  process.stdout.write(`${lines.join('\n')}\n`);
  if (!isMinioCommand || process.stderr.isTTY) return;
  for (const line of lines) if (line.startsWith('API:')) process.stderr.write(`${line}\n`);
}

type CertificateOptions = Pick<RunOptions, 'certsDir' | 'configDir' | 'isMinioCommand'>;

const certificatesFolder = ({ certsDir, configDir }: CertificateOptions): string =>
  certsDir ?? join(settingsFolder(configDir), 'certs');

interface LoadedCertificate {
  readonly folder: string;
  readonly certificate: Certificate;
  readonly load: () => Promise<Certificate | undefined>;
}

/**
 * Returns undefined if the server is to serve plain HTTP. Throws a UsageError if --certs-dir names a directory that
 * does not exist, except for the `minio` command.
 */
async function findCertificate(
  options: CertificateOptions,
  password: string | undefined,
  log: Log,
): Promise<LoadedCertificate | undefined> {
  const folder = certificatesFolder(options);
  const load = (): Promise<Certificate | undefined> => loadCertificate(folder, password);
  const isNamed = options.certsDir !== undefined;
  // Serve plain HTTP if the home directory cannot be entered: after `su` or `setpriv`, HOME may still be another
  // user's. An unreadable certificate in an accessible home directory remains an error.
  if (!isNamed && options.configDir === undefined && (await isHomeClosed())) {
    log.warn(
      `this user cannot enter ${homedir()} to look for certificates: serving plain HTTP; use --certs-dir for TLS`,
    );
    return undefined;
  }
  // Only a missing directory is an error, not an empty one, because Helm charts pass --certs-dir even when TLS is off.
  const isRequired = isNamed && !options.isMinioCommand && !existsSync(folder);
  const certificate = isRequired ? await requireCertificate(folder, password) : await load();
  if (isNamed && certificate === undefined)
    log.warn(`public.crt and private.key were not found in ${folder}: serving plain HTTP`);
  return certificate && { folder, certificate, load };
}

/** The address without its port: `127.0.0.1` for `127.0.0.1:0`. */
function hostPart(address: string): string {
  return address.slice(0, Math.max(0, address.lastIndexOf(':')));
}

interface Signals {
  readonly first: Promise<void>;
  readonly second: Promise<void>;
  remove(): void;
}

/**
 * Installs the signal handlers. The first SIGTERM or SIGINT resolves `first`, and the next one `second`. Call it before
 * the server opens, so that a signal during startup causes an orderly stop instead of killing the process.
 */
function signalled(log: Log): Signals {
  const resolvers: (() => void)[] = [];
  const first = new Promise<void>((resolve) => resolvers.push(resolve));
  const second = new Promise<void>((resolve) => resolvers.push(resolve));
  const onSignal = (signal: NodeJS.Signals): void => {
    const resolve = resolvers.shift();
    if (resolvers.length === 0) log.warn(`received ${signal} again: aborting requests in flight`);
    resolve?.();
  };
  process.on('SIGTERM', onSignal);
  process.on('SIGINT', onSignal);
  // Operators send SIGHUP to reload certificates. A server without a certificate has no other handler for it, and would
  // be terminated.
  process.on('SIGHUP', ignore);
  return {
    first,
    second,
    remove: () => process.off('SIGTERM', onSignal).off('SIGINT', onSignal).off('SIGHUP', ignore),
  };
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}

function ignore(): void {}
