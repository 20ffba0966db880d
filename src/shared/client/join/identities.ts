/** What a join does with identities. Those of the members prevail, and a returning site can only take access away. */
import { isDeepStrictEqual } from 'node:util';
import { Identities } from '../identities/index.js';
import { identitiesOf, type Identity } from '../verify/site-identities.js';
import { JoinRefusal, type JoinPlan } from './plan.js';
import { clockLeadMs, type InspectedSite, type Joiner, type Sides } from './sides.js';

export interface IdentityPlan {
  /** The members' identities that the joining site lacks, or has in another form, in the order of their dependencies. */
  readonly copied: readonly Identity[];
  /** The identities of the joining site that stay as they are, as `KIND NAME`. */
  readonly kept: ReadonlySet<string>;
  /** Those of them that the members have too. */
  readonly common: ReadonlySet<string>;
  /** Each takes access away on the members. */
  readonly revocations: readonly (() => Promise<unknown>)[];
}

interface Revocation {
  readonly text: string;
  readonly run: (iam: Identities) => Promise<unknown>;
}

type ById = ReadonlyMap<string, Identity>;

const BUILT_IN = /^policy (consoleAdmin|diagnostics|readonly|readwrite|writeonly)$/;
const idOf = ({ kind, name }: Identity): string => `${kind} ${name}`;
const namesIn = (identity: Identity | undefined, field: string): string[] =>
  JSON.parse(identity?.fields[field] ?? '[]') as string[];

async function sharedIdentities({ s3 }: InspectedSite): Promise<ById> {
  return new Map((await identitiesOf(s3)).flatMap((one) => (one.isLocal === true ? [] : [[idOf(one), one]])));
}

/** Changes nothing. */
export async function planIdentities(members: Sides['members'], joiner: Joiner, plan: JoinPlan): Promise<IdentityPlan> {
  const [member] = members;
  const [lagMs, leadMs] = [clockLeadMs(members, [joiner]), clockLeadMs([joiner], members)];
  const [ordered, unordered] = [[] as string[], [] as string[]];
  const [theirs, own] = await Promise.all([sharedIdentities(member), sharedIdentities(joiner)]);
  const [copied, kept, revocations] = [[] as Identity[], new Set<string>(), [] as Revocation[]];
  for (const [id, identity] of theirs) {
    const { changedMs = {}, removedMs = {} } = joiner.history ?? {};
    // Releases differ in their built-in policies.
    const isBuiltIn = BUILT_IN.test(id) && changedMs[id] === undefined;
    if (isBuiltIn || isDeepStrictEqual(identity.fields, own.get(id)?.fields)) {
      // Creating a user or group again removes what belonged to the previous one.
      if (dependenciesOf(identity).some((one) => !one.startsWith('policy ') && theirs.has(one) && !kept.has(one)))
        copied.push(identity);
      else kept.add(id);
      continue;
    }
    const revokedAfter = (sinceMs: number): Revocation[] => {
      const isLater = (ms: number | undefined): boolean => joiner.isReturning && ms !== undefined && ms > sinceMs;
      const isRemoved = isLater(removedMs[id]) && removedMs[id] !== member.history?.removedMs[id];
      return isRemoved || isLater(changedMs[id]) ? revocationsOf(identity, own.get(id), isRemoved, theirs) : [];
    };
    // MinIO shows no times, so its state is never taken for the earlier one.
    const theirsMs = member.history?.changedMs[id] ?? Infinity;
    const revoked = revokedAfter(theirsMs + leadMs);
    const certain = new Set(revoked.map(({ text }) => text));
    for (const { text } of revokedAfter(theirsMs - lagMs)) (certain.has(text) ? ordered : unordered).push(text);
    // An access key or a membership goes before its user, whose removal would make the request fail.
    revocations.unshift(...revoked);
    copied.push(identity);
    for (const { text } of revoked) plan.noteForMembers('accessRevoked', text);
    if (revoked.length === 0) plan.note(joiner.name, own.has(id) ? 'identitiesReplaced' : 'identitiesAdded', id);
  }
  if (unordered.length > 0) throw unknownOrder(unordered, ordered, Math.max(lagMs, leadMs));
  const common = new Set(kept);
  for (const [id, identity] of own) {
    if (theirs.has(id) || BUILT_IN.test(id)) continue;
    if (joiner.isReturning || member.history?.removedMs[id] !== undefined)
      plan.note(joiner.name, 'identitiesRemoved', id);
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
  const iam = new Identities(member.s3);
  return {
    copied,
    kept,
    common,
    revocations: revocations.map(
      ({ run }) =>
        () =>
          run(iam),
    ),
  };
}

/**
 * Applying an unordered revocation could remove an account that the members have created since, and dropping it grants
 * access. The others are listed too, because removing a user on a member renews the times of that user's groups.
 */
function unknownOrder(unordered: readonly string[], ordered: readonly string[], skewMs: number): JoinRefusal {
  const seconds = Math.ceil(skewMs / 1000);
  return new JoinRefusal(
    `Its clock and a member's differ by about ${seconds} seconds, so it is unknown whether these revocations on it are later ` +
      `than the members' changes: ${unordered.join('; ')}.${ordered.length > 0 ? ` These are later: ${ordered.join('; ')}.` : ''} ` +
      'On a member, repeat every listed revocation that must hold. To reject one, wait ' +
      `${2 * seconds} seconds, then remove that grant on a member and give it again. A removed user's policies and groups ` +
      'are listed separately. Then run the command again',
  );
}

function dependenciesOf(identity: Identity): string[] {
  const { kind, name, fields } = identity;
  return [
    ...(kind.startsWith('policies of ') ? [`${kind.slice('policies of '.length)} ${name}`] : []),
    ...[...namesIn(identity, 'members'), fields['user'] ?? []].flat().map((user) => `user ${user}`),
    ...namesIn(identity, 'policies').map((policy) => `policy ${policy}`),
  ];
}

/** The parts of a later change that grant nothing. Taking away a policy with a Deny statement would grant access. */
function revocationsOf(before: Identity, after: Identity | undefined, isRemoved: boolean, all: ById): Revocation[] {
  const { kind, name } = before;
  const isDisabled = before.fields['status'] === 'enabled' && after?.fields['status'] === 'disabled';
  const denies = (policy: string): boolean =>
    namesIn(all.get(`policy ${policy}`), 'statements').some((text) => text.includes('Effect="Deny"'));
  const lost = (field: string): string[] => {
    const left = new Set(namesIn(after, field));
    return namesIn(before, field).filter((one) => !left.has(one));
  };
  const disabling = (run: Revocation['run']): Revocation[] =>
    isDisabled ? [{ text: `${kind} ${name} is disabled`, run }] : [];
  if (kind === 'policy') return [];
  if (kind === 'user' || kind === 'access key') {
    if (isRemoved)
      return [
        {
          text: `${kind} ${name} is removed`,
          run: (iam) => iam[kind === 'user' ? 'users' : 'accessKeys'].remove(name),
        },
      ];
    return disabling(({ users, accessKeys }) =>
      kind === 'user' ? users.setStatus(name, 'disabled') : accessKeys.edit(name, { newStatus: 'off' }),
    );
  }
  if (kind === 'group') {
    if (namesIn(all.get(`policies of group ${name}`), 'policies').some(denies)) return [];
    return [
      ...disabling(({ groups }) => groups.setStatus(name, 'disabled')),
      ...lost('members').map((user): Revocation => ({
        text: `user ${user} leaves group ${name}`,
        run: ({ groups }) => groups.remove(name, [user]),
      })),
    ];
  }
  const holder = kind === 'policies of group' ? 'group' : 'user';
  const directory = all.has(`${holder} ${name}`) ? 'builtin' : 'ldap';
  return lost('policies')
    .filter((policy) => !denies(policy))
    .map((policy) => ({
      text: `policy ${policy} is detached from ${holder} ${name}`,
      run: ({ policies }) => policies.detach([policy], holder === 'user' ? { user: name } : { group: name }, directory),
    }));
}
