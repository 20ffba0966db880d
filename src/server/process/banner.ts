/** Pure functions that format the startup banner. */
import { plural } from '../../base/index.js';
import type { DriveStatus } from '../../cluster/index.js';
import { reachableHosts, urlOf, type ListenAddress } from '../../net/index.js';
import type { RootKeys } from '../settings/index.js';

export interface BannerInfo {
  readonly version: string;
  readonly address: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** undefined if the console is disabled. */
  readonly consolePort?: number | undefined;
  readonly keys: RootKeys;
  readonly drives: readonly DriveStatus[];
  /** A sentence about what is served. */
  readonly notice?: string | undefined;
}

interface DriveCounts {
  readonly online: number;
  readonly offline: number;
  readonly healing: number;
}

function countDrives(drives: readonly DriveStatus[]): DriveCounts {
  const online = drives.filter((drive) => drive.isOnline).length;
  return { online, offline: drives.length - online, healing: drives.filter((drive) => drive.isHealing).length };
}

/** The server's URLs; the local one is last. */
function endpointUrls({ address, scheme, port }: Pick<BannerInfo, 'address' | 'scheme' | 'port'>): string[] {
  return reachableHosts(address.host).map((host) => urlOf(scheme, host, port));
}

/** The human-readable banner. Test suites that launch MinIO wait for the line that begins with `API: `. */
export function bannerLines(facts: BannerInfo): string[] {
  const { version, keys, drives } = facts;
  const urls = endpointUrls(facts);
  const { online, offline, healing } = countDrives(drives);
  const lines = [`mts ${version}`, `API: ${urls.join('  ')}`];
  if (facts.consolePort !== undefined)
    lines.push(`WebUI: ${endpointUrls({ ...facts, port: facts.consolePort }).join('  ')}`);
  if (keys.areDefaults) lines.push(`   RootUser: ${keys.accessKey}`, `   RootPass: ${keys.secretKey}`);
  lines.push(
    `Drives: ${plural(online, 'drive')} online, ${plural(offline, 'drive')} offline${healing > 0 ? `, ${healing} to heal` : ''}`,
  );
  if (facts.notice !== undefined) lines.push(`NOTE: ${facts.notice}`);
  if (keys.areDefaults)
    lines.push('WARNING: the default credentials are in use; set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD');
  const shown = keys.areDefaults ? `${keys.accessKey} ${keys.secretKey}` : 'ACCESS_KEY SECRET_KEY';
  lines.push(`CLI: mts alias set local ${urls.at(-1) ?? ''} ${shown}`);
  return lines;
}

/** The same as one log record; it includes credentials only if they are the defaults. */
export function bannerFields(facts: BannerInfo): Record<string, unknown> {
  const { version, keys, drives } = facts;
  const { online, offline, healing } = countDrives(drives);
  return {
    version,
    api: endpointUrls(facts),
    ...(facts.consolePort !== undefined && { webUI: endpointUrls({ ...facts, port: facts.consolePort }) }),
    drivesOnline: online,
    drivesOffline: offline,
    drivesHealing: healing,
    ...(facts.notice !== undefined && { notice: facts.notice }),
    ...(keys.areDefaults && { rootUser: keys.accessKey, rootPassword: keys.secretKey }),
  };
}

export const DEFAULT_KEYS_WARNING =
  'the server uses the default credentials; set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD';
