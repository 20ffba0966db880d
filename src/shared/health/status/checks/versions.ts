/** The check `versions`, which guides a rolling upgrade from node to node. */
import { shell } from '../../../base/shell.js';
import { groupBy } from '../../../base/values.js';
import { namesPhrase, phrase, phraseText } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { hasMaintenanceCalls, isMinio } from '../summary.js';
import { nodeCommand } from './maintenance.js';

/**
 * Orders versions from oldest to newest: `1.0.0-rc1` precedes `1.0.0`. MinIO's versions are dates, which sort as they
 * are.
 */
function byRelease(a: string, b: string): number {
  const key = (version: string): string =>
    version.replace(/^(\d+\.\d+\.\d+)(-?)/, (_, core, dash) => `${core}${dash ? 'a' : 'b'}`);
  return key(a).localeCompare(key(b), 'en', { numeric: true });
}

export function versionProblems({ state, alias, namesShown }: ProblemContext): Problem[] {
  const known = state.nodes.filter(({ version }) => version !== '');
  const releases = [...groupBy(known, ({ version }) => version)].sort(([a], [b]) => byRelease(b, a));
  const [[version] = [''], ...older] = releases;
  const outdated = older.flatMap(([, nodes]) => nodes.map(({ endpoint }) => endpoint));
  const canStop = (name: string): boolean => state.maintenance?.find(({ node }) => node === name)?.canStop === true;
  const cordoned = state.nodes.find(({ cordon }) => cordon !== undefined)?.endpoint;
  const name = outdated.find((node) => node === cordoned) ?? outdated.find(canStop) ?? outdated[0];
  if (name === undefined) return [];
  const detail = releases.map(([release, nodes]) => {
    const names = nodes.map(({ endpoint }) => endpoint);
    return phraseText(
      phrase('versionOn', { version: release, names: namesPhrase(names, Math.max(1, namesShown - 2)) }),
    );
  });
  // Do not suggest `mts node cordon` while any node runs 0.6, because the server would refuse it.
  const canCordon = hasMaintenanceCalls(state) && !known.some((node) => node.version.startsWith('0.6.'));
  const why = shell`mts cluster status --all ${alias}`;
  const [remedy, command] = isMinio(state)
    ? (['upgradeMinio', 'systemctl restart minio'] as const)
    : !canStop(name)
      ? (['upgradeLater', why] as const)
      : ([canCordon && name !== cordoned ? 'upgradeCordoned' : 'upgradeNext', 'systemctl restart mts'] as const);
  return [
    problem('warning', phrase('mixedVersions'), command, {
      detail: detail.join('; '),
      effects: [phrase('mixedVersionsEffect')],
      remedy: phrase(remedy, {
        name,
        version,
        command,
        cordon: nodeCommand('cordon', name, alias),
      }),
    }),
  ];
}
