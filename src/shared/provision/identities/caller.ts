/**
 * The policies that apply to the credentials of a run, before and after it.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 * The caller is the account whose credentials apply the file.
 */
import { isS3Error } from '../../client/index.js';
import { isExternalGroup, policyPermissions } from '../../policy/index.js';
import { denialsOf, statementsOf, storedPolicy } from '../documents.js';
import { about, type Target } from '../target.js';
import { isEmpty, nameSet, type Json } from '../types.js';
import { namesIn, type Caller, type IdentityState, type ServerIdentities } from './state.js';
import { without, type Transition } from './transition.js';

type Names = readonly string[];

/**
 * A caller's permissions as up to two lists of statements, called layers: the statements of the user, and those of the
 * access key or session. A request must be allowed by each layer.
 */
export type Layers = readonly (readonly Json[])[];

interface ExternalPolicies {
  readonly certain: Names;
  /** The policies that the caller may have through a role or an LDAP group. */
  readonly possible: Names;
}

export interface CallerAccess {
  readonly transition: Transition;
  /** Undefined unless the caller is a user of an identity provider. */
  readonly external: ExternalPolicies | undefined;
  /**
   * The caller's permissions before the run. Of a policy in `external.possible`, only the Allow statements are
   * included, here and in `rewritten` and `after`.
   */
  readonly before: Layers;
  /** The permissions with the new policy documents and the old attachments. */
  readonly rewritten: Layers;
  readonly after: Layers;
}

/** True for root credentials without an access key policy or session policy. No policy applies to them. */
export const isOwner = ({ kind, restriction }: Caller): boolean => kind === 'root' && isEmpty(restriction);

export const statementsIn = ({ policies }: IdentityState, names: Names): Json[] =>
  names.flatMap((name) => statementsOf(policies.get(name)?.policy));

/** Undefined if the server refuses the request or does not implement it. */
export const unlessRefused = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (isS3Error(error) && (error.status < 500 || error.status === 501)) return undefined;
    throw error;
  });

interface ReportedAccount {
  readonly isOwner: boolean;
  /** The statements of the caller's user. Undefined if the server reports none. */
  readonly statements: readonly Json[] | undefined;
}

export async function reportedAccount({ admin }: Target): Promise<ReportedAccount> {
  const account = await about('Reading the policies of the caller', unlessRefused(admin.ownAccount()));
  const statements = account?.Policy ? statementsOf(storedPolicy(account.Policy)) : [];
  return { isOwner: account?.mts?.isOwner === true, statements: statements.length > 0 ? statements : undefined };
}

export async function callerAccess(target: Target, transition: Transition): Promise<CallerAccess> {
  const { current, wanted } = transition;
  const { caller } = current;
  const external = caller.kind === 'external' ? await externalPolicies(target, current) : undefined;
  const names = external ? { before: external.certain, after: external.certain } : transition.exposure(caller.user);
  const layers = (state: IdentityState, own: Names, restriction: Json): Layers => {
    const possible = statementsIn(state, external?.possible ?? []);
    const denials = new Set(denialsOf({ Statement: possible }));
    const ofUser = [...statementsIn(state, own), ...possible.filter((statement) => !denials.has(statement))];
    return [...(caller.kind === 'root' ? [] : [ofUser]), ...(isEmpty(restriction) ? [] : [statementsOf(restriction)])];
  };
  return {
    transition,
    external,
    before: layers(current, names.before, caller.restriction),
    rewritten: layers(wanted, names.before, caller.restriction),
    after: layers(wanted, names.after, wanted.accessKeys.get(caller.accessKey)?.policy ?? caller.restriction),
  };
}

async function externalPolicies(target: Target, current: ServerIdentities): Promise<ExternalPolicies> {
  const { user, claims } = current.caller;
  const attached = current.attached.external.get(user) ?? [];
  const [isRole, isLdap] = ['roleArn' in claims, 'ldapUser' in claims];
  const claimed = isLdap
    ? []
    : namesIn({
        policy: [claims['policy']]
          .flat()
          .filter((name) => typeof name === 'string')
          .join(),
      });
  const own = isRole ? [] : attached.length > 0 ? attached : claimed;
  if (!isLdap && own.length > 0) return { certain: own, possible: [] };
  const ofGroups = [...current.attached.groups].flatMap(([name, list]) =>
    isLdap && isExternalGroup(name) ? list : [],
  );
  const candidates = without(nameSet(own.length + ofGroups.length > 0 ? ofGroups : current.policies.keys()), own);

  // The server reports the statements of a role or of the user's groups, but not the names of their policies.
  const reported = policyPermissions({ Statement: (await reportedAccount(target)).statements ?? [] });
  const sources = new Map(reported.map((permission) => [permission, [] as string[]]));
  const contained = [...own, ...candidates].filter((name) => {
    const lists = policyPermissions(current.policies.get(name)?.policy ?? {}).map((text) => sources.get(text));
    if (lists.includes(undefined)) return false;
    for (const list of lists) list?.push(name);
    return true;
  });
  const lists = [...sources.values()];
  if (lists.length === 0 || lists.some((list) => list.length === 0)) return { certain: own, possible: candidates };
  const certain = nameSet([...own, ...lists.flatMap((list) => (list.length === 1 ? list : []))]);
  return { certain, possible: without(contained, certain) };
}
