/**
 * What a join of sites does with identities. Those of the existing members prevail over those of the joining site.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. An identity is a user, group,
 * policy, access key or policy attachment.
 */
import { isDeepStrictEqual } from 'node:util';
import { identitiesOf, type Identity } from '../verify/site-identities.js';
import { JoinRefusal, type JoinPlan } from './plan.js';
import type { InspectedSite, Joiner, Sides } from './sides.js';

export interface IdentityPlan {
  /** The identities of the joining site that stay as they are, as `KIND NAME`. */
  readonly kept: ReadonlySet<string>;
  /** The kept identities that the members have too. */
  readonly common: ReadonlySet<string>;
}

type ById = ReadonlyMap<string, Identity>;

const BUILT_IN = /^policy (consoleAdmin|diagnostics|readonly|readwrite|writeonly)$/;
const idOf = ({ kind, name }: Identity): string => `${kind} ${name}`;
const namesIn = (identity: Identity | undefined, field: string): string[] =>
  JSON.parse(identity?.fields[field] ?? '[]') as string[];

async function sharedIdentities({ s3 }: InspectedSite): Promise<ById> {
  return new Map((await identitiesOf(s3)).flatMap((one) => (one.isLocal === true ? [] : [[idOf(one), one]])));
}

/** Adds to `plan` the identities that the join would add, replace or remove. Changes nothing on any site. */
export async function planIdentities(members: Sides['members'], joiner: Joiner, plan: JoinPlan): Promise<IdentityPlan> {
  const [member] = members;
  const [theirs, own] = await Promise.all([sharedIdentities(member), sharedIdentities(joiner)]);
  const kept = new Set<string>();
  for (const [id, identity] of theirs) {
    // Do not compare a built-in policy that was never edited on the joining site: its text differs between releases.
    const isBuiltIn = BUILT_IN.test(id) && joiner.history?.changedMs[id] === undefined;
    if (!isBuiltIn && !isDeepStrictEqual(identity.fields, own.get(id)?.fields))
      plan.note(joiner.name, own.has(id) ? 'identitiesReplaced' : 'identitiesAdded', id);
    // Keep an identity only if the user or group that it belongs to is kept, because replacing that owner removes it.
    else if (dependenciesOf(identity).every((one) => one.startsWith('policy ') || !theirs.has(one) || kept.has(one)))
      kept.add(id);
  }
  const common = new Set(kept);
  for (const [id, identity] of own) {
    if (theirs.has(id) || BUILT_IN.test(id)) continue;
    if (joiner.isReturning) plan.note(joiner.name, 'identitiesRemoved', id);
    else {
      const namesake = dependenciesOf(identity).find((one) => theirs.has(one) && !common.has(one));
      if (namesake !== undefined)
        throw new JoinRefusal(
          `The members have another ${namesake}, to which its ${id} would apply. Rename or remove one of them first`,
        );
      plan.noteForMembers('identitiesAdded', id);
      kept.add(id);
    }
  }
  return { kept, common };
}

function dependenciesOf(identity: Identity): string[] {
  const { kind, name, fields } = identity;
  return [
    ...(kind.startsWith('policies of ') ? [`${kind.slice('policies of '.length)} ${name}`] : []),
    ...[...namesIn(identity, 'members'), fields['user'] ?? []].flat().map((user) => `user ${user}`),
    ...namesIn(identity, 'policies').map((policy) => `policy ${policy}`),
  ];
}
