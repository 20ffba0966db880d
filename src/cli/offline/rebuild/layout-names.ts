/** Relates the drive names in a layout (the server's drive arguments) to the directories of this machine. */
import { systemHosts } from '../../../shared/net/index.js';
import type { FormatObservation } from '../format/observation.js';

/** True if a server failed to read a drive whose URL refers to one of these local `folders`. */
export async function isMissedHere(
  { path, failure }: FormatObservation,
  folders: readonly string[],
  host: string | undefined,
): Promise<boolean> {
  if (failure === undefined || !URL.canParse(path) || !folders.map(trimmed).includes(folderOf(path))) return false;
  return host === undefined ? (await isThisMachine(hostOf(path))) === true : hostOf(path) === host.toLowerCase();
}

/** Finds the drive's name in the layout by path and, if several hosts have that path, by this machine's host. */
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

/** `name`: URL or path. */
export function folderOf(name: string): string {
  return trimmed(URL.canParse(name) ? decodeURIComponent(new URL(name).pathname) : name);
}

export function hostOf(name: string): string {
  return URL.canParse(name) ? new URL(name).hostname.replace(/^\[|\]$/g, '') : '';
}

/** Undefined if the name does not resolve. */
export async function isThisMachine(host: string): Promise<boolean | undefined> {
  const addresses = await systemHosts.addressesOf(host).catch(() => undefined);
  return addresses?.some((address) => systemHosts.isOwnAddress(address));
}

function only(names: readonly string[]): string | undefined {
  return names.length === 1 ? names[0] : undefined;
}
