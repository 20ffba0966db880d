/**
 * Reads the settings of `~/.ssh/config` that say how a host is reached: HostName, User, Port, IdentityFile, ProxyJump
 * and UserKnownHostsFile.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

export interface HostSettings {
  readonly hostName?: string;
  readonly user?: string;
  readonly port?: number;
  readonly identityFiles: readonly string[];
  /** `[user@]host[:port]`; several are separated by commas. */
  readonly proxyJump?: string;
  readonly knownHostsFiles: readonly string[];
}

/**
 * Yields the name and value of each setting that applies to the host. Follows `Include`, and skips unreadable files.
 */
function* linesFor(
  host: string,
  lines: readonly string[],
  home: string,
  parents: readonly string[],
): Generator<[string, string]> {
  let applies = true;
  for (const line of lines) {
    const match = /^\s*([A-Za-z]+)(?:\s*=\s*|\s+)(.*?)\s*$/.exec(line);
    if (match === null) continue;
    const [, name = '', quoted = ''] = match;
    const key = name.toLowerCase();
    const value = quoted.replace(/^"(.*)"$/, '$1');
    if (key === 'host') applies = matches(host, value.split(/\s+/));
    else if (key === 'match') applies = false;
    else if (!applies) continue;
    else if (key !== 'include') yield [key, value];
    else {
      const patterns = [...quoted.matchAll(/"([^"]+)"|\S+/g)].map(([word, inner]) => expandHome(inner ?? word, home));
      for (const file of patterns.flatMap(filesMatching).filter((path) => !parents.includes(path))) {
        const included = orNothing(() => readFileSync(file, 'utf8').split('\n'));
        yield* linesFor(host, included, home, [...parents, file]);
      }
    }
  }
}

/** Expands `*` and `?` in an absolute path, in lexical order. As in a shell, they do not match a leading dot. */
function filesMatching(pattern: string): string[] {
  let paths = ['/'];
  for (const part of pattern.split('/')) {
    const isNamed = (name: string): boolean => name.startsWith('.') === part.startsWith('.') && matches(name, [part]);
    paths = paths.flatMap((path) => {
      const names = /[*?]/.test(part) ? orNothing(() => readdirSync(path)).filter(isNamed) : [part];
      return names.sort().map((name) => join(path, name));
    });
  }
  return paths;
}

function orNothing(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/**
 * Returns the settings for a host. As in OpenSSH, the first value of a setting wins, except that all IdentityFile
 * values are kept. `Match` blocks are ignored.
 */
export function settingsFor(host: string, text: string, home = homedir()): HostSettings {
  const single = new Map<string, string>();
  const identityFiles: string[] = [];
  for (const [key, value] of linesFor(host, text.split('\n'), home, [])) {
    if (key === 'identityfile') identityFiles.push(expandHome(value, home));
    else if (!single.has(key)) single.set(key, value);
  }
  const port = Number(single.get('port'));
  const jump = single.get('proxyjump');
  const hostName = single.get('hostname')?.replaceAll('%h', host);
  const user = single.get('user');
  return {
    ...(hostName !== undefined && { hostName }),
    ...(user !== undefined && { user }),
    ...(Number.isInteger(port) && port > 0 && { port }),
    ...(jump !== undefined && jump.toLowerCase() !== 'none' && { proxyJump: jump }),
    identityFiles,
    knownHostsFiles: (single.get('userknownhostsfile') ?? '')
      .split(/\s+/)
      .filter((file) => file !== '')
      .map((file) => expandHome(file, home)),
  };
}

/** True if `host` matches at least one pattern, and none that starts with `!`. `*` and `?` are wildcards. */
export function matches(host: string, patterns: readonly string[]): boolean {
  let isMatched = false;
  for (const pattern of patterns) {
    const isNegated = pattern.startsWith('!');
    const text = (isNegated ? pattern.slice(1) : pattern)
      .replace(/[.+^${}()|[\]\\]/g, '\\$&')
      .replaceAll('*', '.*')
      .replaceAll('?', '.');
    if (!new RegExp(`^${text}$`, 'i').test(host)) continue;
    if (isNegated) return false;
    isMatched = true;
  }
  return isMatched;
}

function expandHome(path: string, home: string): string {
  return path
    .replace(/^~(?=\/|$)/, home)
    .replaceAll('%d', home)
    .replace(/^(?!\/)/, `${join(home, '.ssh')}/`);
}
