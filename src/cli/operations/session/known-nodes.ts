/**
 * Remembers the nodes of each alias's cluster, so that a command can use another node if the alias's own is down. The
 * files are in the directory `nodes` beside config.json, and hold no credentials.
 */
import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Alias, ServerInfo } from '../../../shared/client/index.js';
import { replacePrivateFile } from '../../../shared/platform/index.js';
import { readSettings } from '../input/settings-file.js';

export interface KnownNodes {
  readonly deploymentId: string;
  /** The origin of each node, such as `https://store1:9000`. */
  readonly nodes: readonly string[];
}

/** Limits the stored nodes, because all of them are probed at once. */
export const NODES_MAX = 64;
const ORIGIN = /^https?:\/\/(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?$/i;

/**
 * The file name includes a hash of the URL, so that an alias that is pointed at another deployment forgets its nodes.
 */
function fileOf(configDir: string, { name, url }: Alias): string {
  return join(configDir, 'nodes', `${name}-${createHash('sha256').update(url).digest('hex').slice(0, 16)}.json`);
}

/**
 * Undefined if no nodes are stored for the alias, or if the file is damaged. `rememberNodes` replaces a damaged file.
 */
export function knownNodes(configDir: string, alias: Alias): KnownNodes | undefined {
  try {
    const { deploymentId, nodes } = JSON.parse(readSettings(fileOf(configDir, alias)) ?? '{}') as Record<
      string,
      unknown
    >;
    if (typeof deploymentId !== 'string' || deploymentId === '' || !Array.isArray(nodes)) return undefined;
    return { deploymentId, nodes: usable(nodes, alias) };
  } catch {
    return undefined;
  }
}

export function rememberNodes(configDir: string, alias: Alias, info: ServerInfo): void {
  const { deploymentID: deploymentId, mode } = info;
  // Keep the stored list if the node is starting, because it may not know the others yet.
  if (!deploymentId || mode === 'initializing') return;
  const servers = info.servers ?? [];
  // Take the scheme from the drive URLs. Behind a load balancer, the nodes may use TLS although the alias does not.
  const hasTls = servers.some(({ drives }) => drives?.some(({ endpoint }) => endpoint.startsWith('https://')));
  const origins = servers.map(({ endpoint }) => `${hasTls ? 'https' : 'http'}://${endpoint}`).sort();
  const current = servers.length > 1 ? { deploymentId, nodes: usable(origins, alias) } : undefined;
  if (JSON.stringify(current) === JSON.stringify(knownNodes(configDir, alias))) return;
  const file = fileOf(configDir, alias);
  try {
    if (current === undefined) return rmSync(file, { force: true });
    replacePrivateFile(file, JSON.stringify(current));
  } catch {
    // Ignore the failure: the command must also work with a read-only home directory.
  }
}

/**
 * The valid origins. For an alias with TLS, plain HTTP nodes are dropped, so that switching nodes never gives up
 * encryption, even if a proxy ends TLS in front of them.
 */
function usable(nodes: readonly unknown[], { url }: Alias): string[] {
  const hasTls = new URL(url).protocol === 'https:';
  return nodes
    .filter((node): node is string => typeof node === 'string' && ORIGIN.test(node) && URL.canParse(node))
    .filter((node) => !hasTls || node.startsWith('https:'))
    .slice(0, NODES_MAX);
}
