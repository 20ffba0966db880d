/**
 * Why a site accepts no changes of identities and buckets, and the command that ends this. Such changes need the
 * primary, the site that owns them. The command has site names in place of aliases, because the server does not know
 * the operator's aliases.
 */
import { shell, StorageError } from '../../../shared/base/index.js';
import { REMOVED_BY_PEER } from '../errors.js';
import type { Site, SiteState } from '../state.js';
import { sourceOf, type Standing, type Stop } from './standing.js';

export interface Problem {
  readonly kind: Stop | 'offline' | 'joining';
  readonly reason: string;
  readonly command: string;
}

const STOPS: Readonly<Record<Stop, string>> = {
  unsettled: 'the sites have no primary until all of them respond and are equal',
  differs: 'a site has changes that the primary may lack',
  restored: 'the primary was restored from a backup, and lacks changes that another site has',
  'two-primaries': 'two sites were promoted at the same time',
};

export function stopProblem(state: SiteState, standing: Standing, stop: Stop, offline: readonly Site[] = []): Problem {
  const source = sourceOf(state, standing);
  const product = source && standing.peers[source.deploymentID]?.product;
  const step =
    source === undefined
      ? 'Promote the site whose state is right'
      : product === 'old'
        ? `Upgrade the site ${source.name}, then promote the site whose state is right`
        : `Repeat on the site ${source.name} the changes that must stay, then let the mts sites copy it`;
  const missing = offline.length === 0 ? '' : ` (offline: ${offline.map(({ name }) => name).join(', ')})`;
  const alias = source === undefined || product === 'old' ? 'SITE' : state.self.name;
  return {
    kind: stop,
    reason: `${STOPS[stop]}${missing}. ${step}`,
    command: shell`mts admin replicate promote ${alias} --force`,
  };
}

export function offlineProblem({ self }: SiteState, { term }: Standing, site: Site, failure: string): Problem {
  if (failure.includes(REMOVED_BY_PEER))
    return {
      kind: 'offline',
      reason: `site ${site.name} has removed this site. Leave the group`,
      command: shell`mts admin replicate remove ${self.name} --all --force`,
    };
  const isPrimary = site.deploymentID === (term.source || term.leader);
  return {
    kind: 'offline',
    reason: `the ${isPrimary ? 'primary site' : 'owner of SSH keys, CORS and public access blocks, site'} ${site.name} is unavailable (${failure}). Start it, or replace it`,
    command:
      site.deploymentID === term.source
        ? shell`mts admin replicate remove ${self.name} ${site.name} --force`
        : shell`mts admin replicate promote ${self.name} --force`,
  };
}

export const joiningProblem = ({ self }: SiteState, primary: Site, failure = 'it has not finished'): Problem => ({
  kind: 'joining',
  reason: `this site has yet to copy the primary site ${primary.name} (${failure}). Wait, or see what is missing`,
  command: shell`mts admin replicate status ${self.name}`,
});

export const problemText = ({ reason, command }: Omit<Problem, 'kind'>): string => `${reason}: run "${command}"`;

export const noPrimary = (problem: Problem): StorageError =>
  new StorageError(
    'primary-unavailable',
    `Identities and buckets cannot be changed now, because ${problemText(problem)}`,
  );
