/** The deployment that this machine is a node of, from the environment file of its mts or MinIO service. */
import { join } from 'node:path';
import { expandRanges, hasRange, UsageError } from '../../../shared/base/index.js';
import { Transport, type Alias } from '../../../shared/client/index.js';
import { certificatesAt, loadCaCertificates, systemHosts } from '../../../shared/net/index.js';
import {
  DEFAULT_CREDENTIAL,
  findServiceFile,
  keyFrom,
  missingFile,
  ROOT_VARIABLES,
  serverCommand,
  withFiles,
  type ReadFile,
  type ServiceFile,
} from '../../../shared/service/index.js';
import { SERVICE_ALIAS } from './alias-config.js';

export interface LocalService {
  /**
   * An alias with the root credentials. Its URL is the first of `nodes`, and its `source` is the environment file's
   * path.
   */
  readonly alias: Alias;
  /** The origins (scheme, host and port) of the nodes in the environment file, with this machine's first. */
  readonly nodes: readonly string[];
  /** This machine's drive directories. */
  readonly folders: readonly string[];
  /** The server's own certificate and the CAs that it trusts, as PEM. */
  readonly authorities: readonly string[];
}

/**
 * Undefined if there is no readable environment file that names drives. Throws a UsageError if the file is invalid, or
 * if the root credentials cannot be read.
 */
export async function findLocalService(read?: ReadFile): Promise<LocalService | undefined> {
  const file = await findServiceFile(read);
  if (file === undefined) return undefined;
  const { address, certsDir = defaultCertsDir(file.path) } = serverCommand(file.words, file.variables);
  const [credentials, own, trusted] = await Promise.all([
    credentialsIn(file),
    certificatesAt(join(certsDir, 'public.crt')),
    loadCaCertificates(certsDir),
  ]);
  const [, host = '', port = '9000'] = /^(.*?)(?::(\d+))?$/.exec(address) ?? [];
  const drives = file.drives.flatMap((drive) => (hasRange(drive) ? expandRanges(drive).labels : [drive]));
  const urls = drives.filter((drive) => /^https?:\/\//.test(drive));
  const { nodes, folders } =
    urls.length > 0
      ? await clusterNodes(urls, port, file)
      : {
          nodes: [await singleNode(host, port, own.length > 0, file)],
          folders: drives.filter((drive) => drive.startsWith('/')),
        };
  const alias = { name: SERVICE_ALIAS, url: nodes[0] ?? '', ...credentials, source: file.path };
  return { alias: { ...alias, api: 's3v4', path: 'on' }, nodes, folders, authorities: [...own, ...trusted] };
}

/**
 * The default certificate directory is in the home directory of the user that the service runs as. The path of the
 * environment file shows whether that is the systemd unit of MinIO or of mts.
 */
const defaultCertsDir = (path: string): string =>
  join(path.includes('minio') ? '/home/minio-user' : '/var/lib/mts', '.minio/certs');

async function credentialsIn({ path, variables }: ServiceFile): Promise<Pick<Alias, 'accessKey' | 'secretKey'>> {
  // Read only the files of the root credentials. Other secret files, such as the KMS key, may not have been restored
  // yet, and must not fail the command.
  const needed = Object.entries(variables).filter(([name]) => /^MINIO_(ROOT_|ACCESS_KEY|SECRET_KEY)/.test(name));
  const environment = await withFiles(Object.fromEntries(needed));
  const accessKey = keyFrom(environment, ROOT_VARIABLES.accessKey)?.value;
  const secretKey = keyFrom(environment, ROOT_VARIABLES.secretKey)?.value;
  if (accessKey !== undefined && secretKey !== undefined) return { accessKey, secretKey };
  if ((accessKey ?? secretKey ?? missingFile({ ...variables, ...environment })) === undefined)
    return { accessKey: DEFAULT_CREDENTIAL, secretKey: DEFAULT_CREDENTIAL };
  throw new UsageError(
    `${path} does not give both the root user and its password.`,
    'Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD there, make the files that it names readable, or specify an alias.',
  );
}

/** @param ownPort the port in the server's address, which also applies to URLs without one */
async function clusterNodes(
  urls: readonly string[],
  ownPort: string,
  file: ServiceFile,
): Promise<Pick<LocalService, 'nodes' | 'folders'>> {
  const drives = urls.map((text) => {
    const url = parseUrl(text, file);
    // Read the port from the text, because `URL` drops an explicit port that is the scheme's default, such as 80.
    const port = /^\w+:\/\/[^/]*:(\d+)(?:\/|$)/.exec(text)?.[1] ?? ownPort;
    url.port = port;
    return { url, port };
  });
  const hosts = [...new Set(drives.map(({ url }) => url.hostname))];
  const isOwn = await Promise.all(hosts.map(isThisMachine));
  const own = drives.filter(({ url }) => isOwn[hosts.indexOf(url.hostname)]);
  const ordered = [...own.filter(({ port }) => port === ownPort), ...own, ...drives];
  return {
    nodes: [...new Set(ordered.map(({ url }) => url.origin))],
    folders: own.map(({ url }) => decodeURIComponent(url.pathname)),
  };
}

async function isThisMachine(host: string): Promise<boolean> {
  const addresses = await systemHosts.addressesOf(host.replace(/^\[|\]$/g, '')).catch(() => []);
  return addresses.some((address) => systemHosts.isOwnAddress(address));
}

/**
 * The URL of a single node. Its scheme must be inferred: drive paths show none, and the certificate may be in a
 * directory that the file does not name.
 */
async function singleNode(host: string, port: string, hasCertificate: boolean, file: ServiceFile): Promise<string> {
  const isWildcard = ['', '0.0.0.0', '[::]'].includes(host);
  const plain = parseUrl(`http://${isWildcard ? '127.0.0.1' : host}:${port}`, file);
  if (!hasCertificate && !(await new Transport().speaksTls(plain))) return plain.origin;
  // Prefer MINIO_SERVER_URL: a certificate rarely covers the loopback address, but does cover the server's public URL.
  const named = file.variables['MINIO_SERVER_URL'] ?? '';
  return parseUrl(named.startsWith('https://') ? named : `https://${isWildcard ? 'localhost' : host}:${port}`, file)
    .origin;
}

function parseUrl(text: string, { path }: ServiceFile): URL {
  if (URL.canParse(text)) return new URL(text);
  throw new UsageError(`${path} has an invalid URL or address.`, 'Correct it, or specify an alias.');
}
