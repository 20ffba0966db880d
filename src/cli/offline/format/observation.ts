/** What is known of one drive before it is compared with others: its format.json, or why there is none. */
import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, expandRanges, isErrno } from '../../../shared/base/index.js';
import {
  decodeFormatJson,
  decodeHealingTracker,
  SYSTEM_VOLUME,
  type FormatJson,
} from '../../../shared/format/index.js';
import { systemHosts } from '../../../shared/net/index.js';
import type { DriveCondition } from './findings.js';
import { readIfThere } from '../read-file.js';
import { RESIZE_TO } from '../../../engine/cluster/index.js';

export interface FormatObservation {
  /** The drive's location: a directory, `host:folder`, or the URL that its server reports. */
  readonly path: string;
  /** The host of the server that reported the drive, if it was inspected through a server. */
  readonly server?: string;
  readonly format?: FormatJson;
  /** The raw format.json, valid or not, if it could be read. */
  readonly bytes?: Uint8Array;
  readonly failure?: { readonly condition: DriveCondition; readonly remark: string };
  readonly isHealing: boolean;
}

/** The size limit for reading format.json. It is generous: the file of a thousand drives takes 40 KB. */
export const FORMAT_SIZE_MAX = 16 * 1024 * 1024;

/** `/data{1...4}` -> four locations. Throws a UsageError for a malformed range. */
export function expandLocations(locations: readonly string[]): string[] {
  return locations
    .filter((location) => location !== RESIZE_TO)
    .flatMap((location) => (location.includes('...') ? expandRanges(location).labels : [location]));
}

/** Inspects a local directory. Never rejects. */
export async function lookAt(path: string): Promise<FormatObservation> {
  try {
    if (!(await stat(path)).isDirectory()) return unseen(path, 'missing', 'the path is a file, not a directory');
    const bytes = await readIfThere(join(path, SYSTEM_VOLUME, 'format.json'), FORMAT_SIZE_MAX);
    return observationOf(path, bytes, await isBeingHealed(path));
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return unseen(path, 'missing', 'the directory does not exist');
    return unseen(path, 'unreadable', errorMessage(error));
  }
}

/** @param bytes the content of format.json; undefined if the drive has no such file */
export function observationOf(path: string, bytes: Uint8Array | undefined, isHealing = false): FormatObservation {
  if (bytes === undefined) return unseen(path, 'unformatted', `${SYSTEM_VOLUME}/format.json is missing`, isHealing);
  try {
    return { path, format: decodeFormatJson(bytes), bytes, isHealing };
  } catch (error) {
    return { ...unseen(path, 'unreadable', errorMessage(error), isHealing), bytes };
  }
}

export function unseen(path: string, condition: DriveCondition, remark: string, isHealing = false): FormatObservation {
  return { path, failure: { condition, remark }, isHealing };
}

async function isBeingHealed(path: string): Promise<boolean> {
  try {
    const bytes = await readIfThere(join(path, SYSTEM_VOLUME, 'buckets', '.healing.bin'), FORMAT_SIZE_MAX);
    return bytes !== undefined && !decodeHealingTracker(bytes).isFinished;
  } catch {
    // If .healing.bin cannot be read, assume that the heal has not finished.
    return true;
  }
}

/**
 * A key that all drives of one deployment share. A format.json without a deployment ID is identified by its `tableKey`
 * instead.
 */
export function deploymentKey(format: FormatJson): string {
  return format.deploymentId === '' ? `no id ${tableKey(format)}` : format.deploymentId;
}

/**
 * A key that all drives of one pool share. It consists of the format version and mode, the drive IDs of each erasure
 * set, and the distribution algorithm.
 */
export function tableKey({ generation, isSingle, sets, algorithm }: FormatJson): string {
  return JSON.stringify([generation, isSingle, sets, algorithm]);
}

/**
 * Normalizes a drive's location to `host:directory`, so that its SSH form (`user@host:/data`) and its URL
 * (`http://host:9000/data`) give the same key.
 */
export function locationKey(location: string): string {
  const url = /^[a-z]+:\/\/(?:[^/@]*@)?(\[[^\]]*\]|[^/:]*)(?::\d+)?(\/.*)$/.exec(location);
  const ssh =
    url === null && !location.startsWith('/') && !location.startsWith('.')
      ? /^(?:[^/@]*@)?(\[[^\]]*\]|[^/:]+):(\/.*)$/.exec(location)
      : null;
  const [, host = '', path = location] = url ?? ssh ?? [];
  return `${host.toLowerCase()}:${path.replace(/(.)\/+$/, '$1')}`;
}

/** Deduplicates drives that were seen in several ways, preferring an observation that could read the format. */
export async function eachOnce(observations: readonly FormatObservation[]): Promise<FormatObservation[]> {
  const byLocation = new Map<string, FormatObservation>();
  for (const observation of observations) {
    const key = locationKey(observation.path);
    const known = byLocation.get(key);
    const isSame = known?.format?.driveId === observation.format?.driveId;
    // If two observations of one location show different drive IDs, keep both, so that the conflict is reported.
    if (known === undefined || known.format === undefined) byLocation.set(key, observation);
    else if (observation.format !== undefined && !isSame)
      byLocation.set(`${key} ${observation.format.driveId}`, observation);
  }
  const distinct: FormatObservation[] = [];
  for (const one of byLocation.values()) {
    const id = one.format?.driveId;
    const twin = id ? distinct.find(({ format }) => format?.driveId === id) : undefined;
    if (twin === undefined || !(await isSameDirectory(one, twin))) distinct.push(one);
    // Prefer the server's observation, which names the drive as the server's drive arguments do.
    else
      distinct[distinct.indexOf(twin)] = { ...(one.server ? one : twin), isHealing: one.isHealing || twin.isHealing };
  }
  return distinct;
}

/**
 * True if two observations are of one directory that was reached in two ways, such as locally and through a server. Two
 * paths with the same host and the same reporting server (or none) always count as different, even if one links to the
 * other, because a server would take them for two drives.
 */
async function isSameDirectory(one: FormatObservation, other: FormatObservation): Promise<boolean> {
  const [a, b] = await Promise.all([resolved(one), resolved(other)]);
  if (a.host === b.host && one.server === other.server) return false;
  return a.path === b.path && a.addresses.some((address) => b.addresses.includes(address));
}

/**
 * Resolves the host of an observation to its addresses. If the host is this machine, the only address is `''`, and
 * symlinks in the path are resolved too.
 */
async function resolved(observation: FormatObservation): Promise<{ host: string; path: string; addresses: string[] }> {
  const [, named = '', typed = ''] = /^(\[.*?\]|[^:]*):(.*)$/s.exec(locationKey(observation.path)) ?? [];
  const host = (named || (observation.server ?? '')).replace(/^\[|\]$/g, '');
  const addresses = host === '' ? [] : await systemHosts.addressesOf(host).catch((): string[] => []);
  if (host !== '' && !addresses.some((address) => systemHosts.isOwnAddress(address)))
    return { host, path: typed, addresses: [host, ...addresses] };
  return { host, path: await realpath(typed).catch(() => typed), addresses: [''] };
}
