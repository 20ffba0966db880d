/** Relates the drive names in a layout (the server's drive arguments) to the directories of this machine. */
import { systemHosts } from '../../../shared/net/index.js';
import type { FormatObservation } from '../format/observation.js';

/**
 * True if the observation is a server's report of a drive that it could not read, and the drive's URL refers to one of
 * `folders` on this machine.
 * @param host this machine's name in the layout, if the operator gave it
 */
export async function isMissedHere(
  { path, failure }: FormatObservation,
  folders: readonly string[],
  host: string | undefined,
): Promise<boolean> {
  if (failure === undefined || !URL.canParse(path) || !folders.map(trimmed).includes(folderOf(path))) return false;
  return host === undefined ? (await isThisMachine(hostOf(path))) === true : hostOf(path) === host.toLowerCase();
}

/**
 * Finds a local drive among `names`, the drives of the layout, by its path: `typed` as the operator gave it, or `real`
 * with symlinks resolved. If `host` is given, the name must have that host. Otherwise, among several names with the
 * path, the one whose host is this machine is chosen. Undefined unless exactly one name fits.
 */
export async function nameInLayout(
  real: string,
  typed: string,
  names: readonly string[],
  host: string | undefined,
): Promise<string | undefined> {
  const same = names.filter((name) => [real, trimmed(typed)].includes(folderOf(name)));
  if (host !== undefined) return only(same.filter((name) => hostOf(name) === host.toLowerCase()));
  if (same.length < 2) return same[0];
  const isOwn = await Promise.all(same.map((name) => isThisMachine(hostOf(name))));
  return only(same.filter((_, index) => isOwn[index]));
}

function trimmed(path: string): string {
  return path.replace(/(.)\/+$/, '$1');
}

/** The directory of a drive whose `name` is a URL or a path. */
export function folderOf(name: string): string {
  return trimmed(URL.canParse(name) ? decodeURIComponent(new URL(name).pathname) : name);
}

export function hostOf(name: string): string {
  return URL.canParse(name) ? new URL(name).hostname.replace(/^\[|\]$/g, '') : '';
}

/** True if `host` resolves to an address of this machine; undefined if it does not resolve. */
export async function isThisMachine(host: string): Promise<boolean | undefined> {
  const addresses = await systemHosts.addressesOf(host).catch(() => undefined);
  return addresses?.some((address) => systemHosts.isOwnAddress(address));
}

function only(names: readonly string[]): string | undefined {
  return names.length === 1 ? names[0] : undefined;
}
