/** Parses a drive argument: a path, or a URL with only a scheme, host, port and path. */
import { isIP } from 'node:net';
import { resolve } from 'node:path';

import { UsageError } from '../../../shared/base/index.js';

export interface DriveUrl {
  readonly scheme: 'http' | 'https';
  /** Lower case; an IPv6 address without brackets. */
  readonly host: string;
  /** undefined if the URL has no port, which means the port that this server listens on. */
  readonly port: number | undefined;
  readonly path: string;
}

const EXAMPLE = 'use a URL such as http://host:9000/mnt/drive1';

export function isUrl(drive: string): boolean {
  return drive.includes('://');
}

/**
 * The absolute path of a drive argument that is not a URL. Throws a UsageError if the argument is empty, is the root
 * directory, or begins with an IP address, which suggests a URL without its scheme.
 */
export function pathOf(drive: string): string {
  const [host = ''] = drive.split(/[:/]/, 1);
  if (isIP(host) !== 0 || isIP(drive) !== 0) {
    throw new UsageError(
      `"${drive}" begins with an address, but is missing scheme http or https`,
      `use http://${drive} or https://${drive}; for a directory with that name, use ./${drive}`,
    );
  }
  const path = drive === '' ? '/' : resolve(drive);
  if (path === '/')
    throw new UsageError(
      `"${drive}" cannot be a drive: an empty or root endpoint is not supported`,
      'specify a dedicated directory, for example /mnt/drive1',
    );
  return path;
}

/** Throws a UsageError that describes what is wrong with the URL and never shows a password. */
export function parseDriveUrl(drive: string): DriveUrl {
  const port = /:\/\/(?:\[[^\]]*\]|[^/:]*):([^/]*)/.exec(drive)?.[1];
  const isPortInvalid = port !== undefined && !(/^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535);
  // In `http://user:pa/ss@host/d`, the password's start looks like an invalid port. Treat that as a user name too, so
  // that the error about the port does not show a part of the password.
  const hasUser = /:\/\/[^/]*@/.test(drive) || (isPortInvalid && drive.includes('@'));
  if (hasUser || /[?#]/.test(drive)) {
    throw new UsageError(
      'invalid URL endpoint format: a drive URL must not contain a user name, query or fragment',
      'use only a scheme, host, port and path, for example http://host:9000/mnt/drive1',
    );
  }
  if (isPortInvalid) {
    throw new UsageError(
      `"${drive}": invalid URL endpoint format: the port "${port}" is not a number from 1 to 65535`,
      EXAMPLE,
    );
  }
  if (!/^https?:\/\//.test(drive))
    throw new UsageError(`"${drive}": invalid URL endpoint format: the scheme must be http or https`, EXAMPLE);
  if (/^https?:\/\/(?:[:/]|$)/.test(drive))
    throw new UsageError(`"${drive}": invalid URL endpoint format: empty host name`, EXAMPLE);
  if (!URL.canParse(drive))
    throw new UsageError(`"${drive}": invalid URL endpoint format: the host is malformed`, EXAMPLE);
  const url = new URL(drive);
  if (url.pathname === '' || /^\/+$/.test(url.pathname)) {
    throw new UsageError(
      `"${drive}": an empty or root path is not supported in URL endpoint`,
      'include the directory, for example http://host:9000/mnt/drive1',
    );
  }
  const host = url.hostname.replace(/^\[|\]$/g, '').toLowerCase();
  return {
    scheme: url.protocol === 'https:' ? 'https' : 'http',
    host,
    // Not `url.port`, which is empty if the URL names its scheme's default port, such as 80 for http.
    port: port === undefined ? undefined : Number(port),
    path: resolve(decodePath(drive, url.pathname)),
  };
}

function decodePath(drive: string, path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    throw new UsageError(
      `"${drive}": invalid URL endpoint format: a % in the path is not followed by two hexadecimal digits`,
      'write %25 for a percent sign',
    );
  }
}
