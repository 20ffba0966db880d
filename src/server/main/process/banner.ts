/** Pure functions that format the startup banner. */
import { plural } from '../../../shared/base/index.js';
import type { DriveStatus } from '../../../engine/cluster/index.js';
import { hostPort, reachableHosts, urlOf, type ListenAddress } from '../../../shared/net/index.js';
import type { FrontEndAddresses } from '../endpoints/front-ends.js';
import type { RootKeys } from '../settings/index.js';

export interface BannerInfo extends FrontEndAddresses {
  readonly version: string;
  readonly address: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** undefined if the console is disabled. */
  readonly consolePort?: number | undefined;
  readonly keys: RootKeys;
  readonly drives: readonly DriveStatus[];
  /** A notice about an unusual mode of the server, such as a legacy FS drive that is served read-only. */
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

/**
 * The hosts at which the root credentials work. If the server listens on all interfaces, 127.0.0.1 is last. Test suites
 * that parse the banner connect to the first host, so it must accept those credentials.
 */
function hostsOf({ host }: ListenAddress, { isRootLocalOnly }: RootKeys): string[] {
  return reachableHosts(host).slice(isRootLocalOnly ? -1 : 0);
}

function endpointUrls({ address, scheme, port, keys }: BannerInfo): string[] {
  return hostsOf(address, keys).map((host) => urlOf(scheme, host, port));
}

function frontEndUrls({ scheme, website, sftp, keys }: BannerInfo): { websites?: string[]; sftp?: string[] } {
  return {
    ...(website && { websites: website.domains.map((domain) => urlOf(scheme, `BUCKET.${domain}`, website.port)) }),
    ...(sftp && { sftp: hostsOf(sftp, keys).map((host) => `sftp://${hostPort(host, sftp.port)}`) }),
  };
}

/** The human-readable banner. Test suites that launch MinIO wait for the line that begins with `API: `. */
export function bannerLines(info: BannerInfo): string[] {
  const { version, keys, drives } = info;
  const urls = endpointUrls(info);
  const { online, offline, healing } = countDrives(drives);
  const lines = [`mts ${version}`, `API: ${urls.join('  ')}`];
  if (info.consolePort !== undefined)
    lines.push(`WebUI: ${endpointUrls({ ...info, port: info.consolePort }).join('  ')}`);
  if (keys.areDefaults) lines.push(`   RootUser: ${keys.accessKey}`, `   RootPass: ${keys.secretKey}`);
  const { websites, sftp } = frontEndUrls(info);
  if (websites !== undefined) lines.push(`Websites: ${websites.join('  ')}`);
  if (sftp !== undefined) lines.push(`SFTP: ${sftp.join('  ')}`);
  lines.push(
    `Drives: ${plural(online, 'drive')} online, ${plural(offline, 'drive')} offline${healing > 0 ? `, ${healing} to heal` : ''}`,
  );
  if (info.notice !== undefined) lines.push(`NOTE: ${info.notice}`);
  if (keys.areDefaults) lines.push(`WARNING: ${defaultKeysWarning(keys)}`);
  // Print credentials only if they are the defaults. Without them, `mts alias set` prompts for them, which keeps the
  // secret key out of the process list.
  const shown = keys.areDefaults ? ` ${keys.accessKey} ${keys.secretKey}` : '';
  lines.push(`CLI: mts alias set local ${urls.at(-1) ?? ''}${shown}`);
  return lines;
}

/** The banner as the fields of one log record. It includes credentials only if they are the defaults. */
export function bannerFields(info: BannerInfo): Record<string, unknown> {
  const { version, keys, drives } = info;
  const { online, offline, healing } = countDrives(drives);
  return {
    version,
    api: endpointUrls(info),
    ...(info.consolePort !== undefined && {
      webUI: endpointUrls({ ...info, port: info.consolePort }),
    }),
    ...frontEndUrls(info),
    drivesOnline: online,
    drivesOffline: offline,
    drivesHealing: healing,
    ...(info.notice !== undefined && { notice: info.notice }),
    ...(keys.areDefaults && { rootUser: keys.accessKey, rootPassword: keys.secretKey }),
  };
}

export const defaultKeysWarning = ({ isRootLocalOnly }: RootKeys): string =>
  isRootLocalOnly
    ? 'the default credentials are in use, and work only through localhost; set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD'
    : 'the default credentials are in use, and work from every host; change MINIO_ROOT_USER and MINIO_ROOT_PASSWORD';
