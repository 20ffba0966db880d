/**
 * Sources of format.json: local directories, running servers (whose admin API returns it for all drives of the
 * deployment), and other machines over SSH. Each location yields observations. An observation is one drive's
 * format.json, or the reason why it could not be read. The layout is the server's drive arguments, and the service file
 * is the environment file or unit file of the server's systemd service.
 */
import { existsSync } from 'node:fs';
import { connect } from 'node:tls';
import { errorMessage, getOrInsert, UsageError } from '../../../shared/base/index.js';
import type { Alias } from '../../../shared/client/index.js';
import { findServiceFile, SERVICE_FILE_BYTES_MAX } from '../../../shared/service/index.js';
import { loadSsh, type LocalService, type Session, type SshFiles, type SshOptions } from '../../operations/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { systemHosts } from '../../../shared/net/index.js';
import {
  expandLocations,
  FORMAT_SIZE_MAX,
  lookAt,
  observationOf,
  unseen,
  type FormatObservation,
} from './observation.js';
import { seeServer, type ReadCopies, type SeenByServer, type ServerAccess } from './server-source.js';

export interface SourceAccess {
  readonly session: Session;
  readonly ssh: SshOptions;
  /** Credentials for servers without an alias. */
  readonly credentials: { readonly accessKey: string; readonly secretKey: string };
  /**
   * Reads this machine's service file, whose root credentials are used instead of `credentials`. Called only if a
   * server has no alias.
   */
  readonly service?: (() => Promise<LocalService | undefined>) | undefined;
  /** The server's drive arguments, if known; they determine each host's drives. */
  readonly layout: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

export interface InspectedLocation extends SeenByServer {
  /** The drive arguments of the host's server, if they were looked up. */
  readonly volumes?: readonly string[] | undefined;
}

const PROBE_MS = 3000;
const SERVER_PORT = '9000';
const COPY_SIZE_MAX = 64 * 1024 * 1024;

/**
 * Inspects locations: a directory, ALIAS, `http://host:9000` (or one of its drives), `[user@]host[:port]:/folder`,
 * `ssh://...`, or a bare HOST, which is tried on port 9000 and then over SSH. Ranges are expanded. Throws a UsageError
 * only for a malformed location.
 */
export function inspectLocations(locations: readonly string[], access: SourceAccess): Promise<InspectedLocation[]> {
  return withLocations(locations, access, (seen) => Promise.resolve(seen));
}

/** Like `inspectLocations`, but the connections stay open for `readCopies` until `work` ends. */
export async function withLocations<T>(
  locations: readonly string[],
  access: SourceAccess,
  work: (seen: InspectedLocation[]) => Promise<T>,
): Promise<T> {
  const expanded = expandLocations(locations);
  const logins = new Logins(access.ssh);
  try {
    return await work(await Promise.all(expanded.map((location) => see(location, { ...access, logins }))));
  } finally {
    await logins.close();
  }
}

/** Shares one connection per login, because sshd drops some connections if many arrive at once. */
class Logins {
  readonly #opened = new Map<string, Promise<SshFiles>>();

  constructor(readonly options: SshOptions) {}

  async open(login: string): Promise<SshFiles> {
    const { openSsh, parseSshTarget } = await loadSsh();
    return getOrInsert(this.#opened, login, () => openSsh(parseSshTarget(login), this.options));
  }

  async close(): Promise<void> {
    for (const opened of await Promise.allSettled(this.#opened.values()))
      if (opened.status === 'fulfilled') opened.value.close();
  }
}

interface Access extends SourceAccess {
  readonly logins: Logins;
}

async function see(location: string, access: Access): Promise<InspectedLocation> {
  const { session } = access;
  if (/^https?:\/\//.test(location)) return seeUrl(location, access);
  if (location.startsWith('ssh://')) return seeSshUrl(location, access);
  if (/^[./~]/.test(location) || existsSync(location)) return { observations: [await lookAt(location)] };
  const alias = session.aliases.find(location);
  if (alias !== undefined) return seeServer(session.s3(alias).alias, location, undefined, adminOf(access));
  const remote = /^((?:[^@/]+@)?(?:\[[^\]]+\]|[^/:]+)(?::\d{1,5})?):(\/.*)$/.exec(location);
  if (remote !== null) return seeOverSsh(remote[1] ?? '', remote[2], location, access);
  if (location.includes('/')) return { observations: [await lookAt(location)] };
  return seeHost(location, access);
}

async function seeUrl(location: string, access: Access): Promise<InspectedLocation> {
  if (!URL.canParse(location))
    throw new UsageError(`"${location}" is not a valid URL`, 'use a URL such as http://192.168.2.151:9000');
  const url = new URL(location);
  const drive = url.pathname.replace(/\/+$/, '');
  return seeServer(
    await aliasOf(url.origin, access),
    location,
    drive === '' ? undefined : decodeURIComponent(drive),
    adminOf(access),
  );
}

async function seeSshUrl(location: string, access: Access): Promise<InspectedLocation> {
  const match = /^ssh:\/\/([^/]+)(\/.*)?$/.exec(location);
  if (match === null)
    throw new UsageError(
      `"${location}" is not a valid SSH location`,
      'use a location such as ssh://root@192.168.2.151:22/mnt/drive1',
    );
  const folder = match[2]?.replace(/\/+$/, '');
  return seeOverSsh(match[1] ?? '', folder === '' ? undefined : folder, location, access);
}

/**
 * Inspects a location without a directory. `HOST:PORT` is queried as a server, and `user@HOST` over SSH. `HOST` is
 * tried as a server first, and over SSH if that yields no format.json.
 */
async function seeHost(location: string, access: Access): Promise<InspectedLocation> {
  const match = /^(\[[^\]]+\]|[^@:]+)(?::(\d{1,5}))?$/.exec(location);
  if (match === null) return seeOverSsh(location, undefined, location, access);
  const [, host = '', port] = match;
  const origin = await originOf(host, port, access);
  if (origin !== undefined) {
    const seen = await seeServer(await aliasOf(origin, access), location, undefined, adminOf(access));
    if (match[2] !== undefined || seen.observations.some(({ format }) => format !== undefined)) return seen;
    const over = await seeOverSsh(host, undefined, location, access);
    return over.observations.some(({ format }) => format !== undefined)
      ? over
      : { observations: [...seen.observations, ...over.observations] };
  }
  return seeOverSsh(host, undefined, location, access);
}

/** The alias for this origin, or a temporary one with the root credentials. */
async function aliasOf(origin: string, { session, credentials, service }: SourceAccess): Promise<Alias> {
  const known = session.aliases
    .list()
    .find(
      (alias) =>
        hasCredentials(alias) && URL.canParse(alias.url) && new URL(alias.url).origin === new URL(origin).origin,
    );
  if (known !== undefined) return known;
  const root = (await service?.())?.alias ?? { name: origin, ...credentials, api: 's3v4', path: 'on', source: 'env' };
  return { ...root, url: origin };
}

function adminOf({ session, ssh: { timeoutMs }, signal }: SourceAccess): ServerAccess {
  return { session, timeoutMs, signal };
}

/** Without `folder`, inspects the drives that the layout or the host's own configuration lists. */
async function seeOverSsh(
  login: string,
  folder: string | undefined,
  location: string,
  access: Access,
): Promise<InspectedLocation> {
  const { parseSshTarget } = await loadSsh();
  const target = parseSshTarget(login);
  try {
    const files = await access.logins.open(login);
    const readCopies: ReadCopies = async (paths, volume, file) => {
      const names = paths.map((path) => `${path.slice(target.host.length + 1)}/${volume}/${file}`);
      return (await Promise.all(names.map((name) => files.read(name, COPY_SIZE_MAX)))).flatMap((copy) => copy ?? []);
    };
    if (folder !== undefined) return { observations: [await lookOver(files, target.host, folder)], readCopies };
    const volumes = access.layout.length > 0 ? access.layout : await volumesOver(files);
    if (volumes === undefined)
      return {
        observations: [
          unseen(
            location,
            'offline',
            `no drives were found in MINIO_VOLUMES or a systemd unit file on ${target.host}: specify --from ` +
              `${login}:/FOLDER, or --layout`,
          ),
        ],
      };
    const folders = await foldersOn(target.host, volumes);
    if (folders.length === 0)
      return {
        observations: [
          unseen(location, 'offline', `the layout (${volumes.join(' ')}) contains no drive on ${target.host}`),
        ],
        volumes,
      };
    return {
      observations: await Promise.all(folders.map((one) => lookOver(files, target.host, one))),
      volumes,
      readCopies,
    };
  } catch (error) {
    return { observations: [unseen(location, 'offline', sentenceOf(error))] };
  }
}

async function lookOver(files: SshFiles, host: string, folder: string): Promise<FormatObservation> {
  const path = `${host}:${folder}`;
  try {
    const bytes = await files.read(`${folder}/${SYSTEM_VOLUME}/format.json`, FORMAT_SIZE_MAX);
    if (bytes === undefined && !(await files.isFolder(folder)))
      return unseen(path, 'missing', `directory ${folder} does not exist on ${host}`);
    return observationOf(path, bytes);
  } catch (error) {
    return unseen(path, 'unreadable', sentenceOf(error));
  }
}

async function volumesOver(files: SshFiles): Promise<readonly string[] | undefined> {
  const read = async (file: string): Promise<Uint8Array> =>
    (await files.read(file, SERVICE_FILE_BYTES_MAX).catch(() => undefined)) ?? new Uint8Array();
  return (await findServiceFile(read))?.drives;
}

/** Paths of a host's drives in a layout; all paths if the layout names no hosts. */
async function foldersOn(host: string, volumes: readonly string[]): Promise<string[]> {
  const drives = expandLocations(volumes);
  const urls = drives.flatMap((drive) => (URL.canParse(drive) ? [new URL(drive)] : []));
  if (urls.length === 0) return drives;
  const named = urls.filter(({ hostname }) => hostname.replace(/^\[|\]$/g, '') === host.toLowerCase());
  if (named.length > 0) return named.map(({ pathname }) => decodeURIComponent(pathname));
  const own = await systemHosts.addressesOf(host).catch((): string[] => []);
  const same = await Promise.all(
    urls.map(async (url) =>
      (await systemHosts.addressesOf(url.hostname).catch((): string[] => [])).some((address) => own.includes(address)),
    ),
  );
  return urls.filter((_, index) => same[index]).map(({ pathname }) => decodeURIComponent(pathname));
}

/**
 * The URL origin of a host's server. It is taken from an alias or from this machine's service file, or else found by
 * connecting. Undefined if no port was given, nothing listens on the default port, and the aliases do not name exactly
 * one server on the host.
 */
async function originOf(host: string, port: string | undefined, access: SourceAccess): Promise<string | undefined> {
  const portOf = (url: URL): string => url.port || (url.protocol === 'https:' ? '443' : '80');
  const ofHost = access.session.aliases
    .list()
    .flatMap((alias) => (hasCredentials(alias) && URL.canParse(alias.url) ? [new URL(alias.url)] : []))
    .filter(({ hostname }) => hostname === host.toLowerCase());
  const wanted = port ?? SERVER_PORT;
  const known = ofHost.find((url) => portOf(url) === wanted);
  if (known !== undefined) return known.origin;
  const nodes = ((await access.service?.())?.nodes ?? []).map((node) => new URL(node));
  const named = nodes.find((url) => url.hostname === host.toLowerCase() && (port ?? portOf(url)) === portOf(url));
  if (named !== undefined) return named.origin;
  // The user may have typed the IP address of a node that the service file lists by name. So take the default port, and
  // HTTPS, from the first node of that file.
  const [model] = nodes;
  const tried = port ?? (model === undefined ? SERVER_PORT : portOf(model));
  const scheme = await probe(host.replace(/^\[|\]$/g, ''), Number(tried));
  if (scheme !== undefined || port !== undefined)
    return `${model?.protocol === 'https:' ? 'https' : (scheme ?? 'http')}://${host}:${tried}`;
  // Nothing listens on the default port. Use an alias with another port only if the aliases name just one server on
  // this host, because several servers on a host can belong to different deployments.
  return new Set(ofHost.map(({ origin }) => origin)).size === 1 ? ofHost[0]?.origin : undefined;
}

/**
 * Finds out whether a port speaks HTTPS or HTTP by trying a TLS handshake; undefined if nothing listens. An untrusted
 * certificate also counts as HTTPS, because the caller's request verifies it with the session's TLS settings.
 */
async function probe(host: string, port: number): Promise<'http' | 'https' | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: PROBE_MS });
    let isListening = false;
    const end = (): void => {
      resolve(socket.authorized || socket.authorizationError ? 'https' : isListening ? 'http' : undefined);
      socket.destroy();
    };
    socket.once('connect', () => (isListening = true));
    socket.once('secureConnect', end).on('error', end).once('timeout', end);
  });
}

function hasCredentials({ accessKey, credentialProvider }: Alias): boolean {
  return accessKey !== '' || credentialProvider !== undefined;
}

function sentenceOf(error: unknown): string {
  if (error instanceof UsageError) return [error.message, error.hint].filter(Boolean).join('; ');
  return errorMessage(error);
}
