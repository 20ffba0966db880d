/** Finds the drive or node that a user has named. A name that fits several is refused, never guessed. */
import { UsageError } from '../../../shared/base/index.js';
import { allDrives, driveName } from '../../../shared/health/status/checks/subjects.js';
import type { ClusterState, DriveView, NodeView } from '../../../shared/health/status/cluster-views.js';

const CANDIDATES_SHOWN = 16;

/**
 * The drives that the server has reported. The state fills each remaining slot of an erasure set with a placeholder
 * that has no endpoint, and those are left out.
 */
export const listedDrives = (state: ClusterState): DriveView[] =>
  allDrives(state).filter(({ endpoint }) => endpoint !== '');

/**
 * The names by which a user may refer to a node, such as `store1.example.net:9000`, `store1.example.net` and `store1`.
 * An IP address is not shortened at its first dot.
 */
function hostNames(node: string): string[] {
  const host = node.replace(/:\d+$/, '');
  return [node, host, ...(/^[\d.]+$|^\[/.test(host) ? [] : [host.replace(/\..*/, '')])];
}

const withoutEndSlash = (text: string): string => text.replace(/(?<=.)\/$/, '');

/** Accepts the endpoint with or without its scheme, `HOST:/path`, `HOST/path`, and the path alone. */
export function findDrive(state: ClusterState, given: string): DriveView {
  return findOne('drive', withoutEndSlash(given), listedDrives(state), driveName, ({ endpoint, node, path }) => [
    endpoint,
    path,
    ...hostNames(node).flatMap((host) => [`${host}${path}`, `${host}:${path}`]),
  ]);
}

/** Accepts `HOST:PORT`, also as a URL, and the host alone. */
export function findNode({ nodes }: ClusterState, given: string): NodeView {
  const name = withoutEndSlash(given).replace(/^https?:\/\//, '');
  return findOne(
    'node',
    name,
    nodes,
    ({ endpoint }) => endpoint,
    ({ endpoint }) => hostNames(endpoint),
  );
}

function findOne<T>(
  noun: 'drive' | 'node',
  given: string,
  all: readonly T[],
  nameOf: (item: T) => string,
  otherNamesOf: (item: T) => readonly string[],
): T {
  const exact = all.filter((item) => nameOf(item) === given);
  const [first, ...others] = exact.length > 0 ? exact : all.filter((item) => otherNamesOf(item).includes(given));
  if (first !== undefined && others.length === 0) return first;
  const names = (first === undefined ? all : [first, ...others])
    .map(nameOf)
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const more = names.length > CANDIDATES_SHOWN ? ` and ${names.length - CANDIDATES_SHOWN} more` : '';
  throw new UsageError(
    first === undefined ? `There is no ${noun} \`${given}\`.` : `\`${given}\` matches ${names.length} ${noun}s.`,
    names.length === 0
      ? `The server reports no ${noun}s.`
      : `Specify one of: ${names.slice(0, CANDIDATES_SHOWN).join(', ')}${more}.`,
  );
}
