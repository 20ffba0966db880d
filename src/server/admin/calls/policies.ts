/** Named policies and their attachments. */
import { tryParseJson } from '../../../shared/base/index.js';
import { isAboutBucket } from '../../../shared/policy/index.js';
import {
  attachPolicies,
  detachPolicies,
  holdersOf,
  policyOf,
  putPolicy,
  removePolicy,
  setPolicies,
  type Directory,
  type Draft,
  type PolicyHolder,
} from '../../iam/index.js';
import type { AdminCall, AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { parseMembers, readPlainBytes, readSealed, sealedJson, textIn, textsIn, requiredParameter } from '../sealed.js';
import { refuseExisting } from './create-only.js';

export async function listPolicies({ changes }: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const directory = await changes.directory();
  const bucket = query.get('bucket');
  const named = directory.policyNames.map((name) => [name, policyOf({ directory }, name)] as const);
  const wantedOnes = named.filter(([, { policy }]) => bucket === undefined || isAboutBucket(policy, bucket));
  return { json: Object.fromEntries(wantedOnes.map(([name, { document }]) => [name, document])) };
}

export async function policyInfo({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'name');
  const { document, createdAt, updatedAt } = policyOf({ directory: await changes.directory() }, name);
  const dates = { ...(createdAt && { CreateDate: createdAt }), ...(updatedAt && { UpdateDate: updatedAt }) };
  const value = request.query.get('v') === '2' ? { PolicyName: name, Policy: document, ...dates } : document;
  return { bytes: Buffer.from(JSON.stringify(value, null, 1)), contentType: 'application/json' };
}

export async function addPolicy({ changes, sites }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'name');
  const document = await readPlainBytes(request);
  // Parse the JSON first, so that a syntax error gets its own error code, not that of an invalid policy.
  parseMembers(document);
  await sites.checkPolicy(tryParseJson(Buffer.from(document).toString()));
  await changes.make((draft) => {
    refuseExisting(request, draft.directory.policy(name) !== undefined, `The policy ${name}`);
    return putPolicy(draft, name, document);
  });
  return { empty: 200 };
}

export async function deletePolicy({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'name');
  await changes.make((draft) => removePolicy(draft, name));
  return { empty: 200 };
}

/** The legacy call: replaces all attached policies with a list. */
export async function replacePolicies({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'userOrGroup');
  const holder = request.query.get('isGroup') === 'true' ? { group: name } : { user: name };
  await changes.make((draft) => setPolicies(draft, holder, request.query.get('policyName') ?? ''));
  return { empty: 200 };
}

export const attachPolicy: AdminCall = (context, request) => associate(context, request, ATTACH, (holder) => holder);

export const detachPolicy: AdminCall = (context, request) => associate(context, request, DETACH, (holder) => holder);

interface Association {
  /** The response field that lists the policies whose attachment changed. */
  readonly member: string;
  readonly change: (draft: Draft, holder: PolicyHolder, names: readonly string[]) => Promise<readonly string[]>;
}
export const ATTACH: Association = { member: 'policiesAttached', change: attachPolicies };
export const DETACH: Association = { member: 'policiesDetached', change: detachPolicies };

/** @param find resolves a name to a user or group */
export async function associate(
  { changes }: AdminContext,
  request: AdminRequest,
  { member, change }: Association,
  find: (named: { readonly user: string } | { readonly group: string }) => PolicyHolder | Promise<PolicyHolder>,
): Promise<AdminResponse> {
  const options = await readSealed(request);
  const [user, group, names] = [textIn(options, 'user'), textIn(options, 'group'), textsIn(options, 'policies')];
  if ((user === undefined) === (group === undefined) || names.length === 0)
    throw invalidArgument('Specify at least one policy, and either a user or a group.');
  const holder = await find(user === undefined ? { group: group ?? '' } : { user });
  const [changed, updatedAt] = await changes.make(
    async (draft) => [await change(draft, holder, names), draft.updatedAt] as const,
  );
  request.note({ user, group, policy: changed.join(',') });
  return sealedJson(request, { [member]: changed, updatedAt });
}

export const policyEntities = async (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const directory = await context.changes.directory();
  return entitiesResponse(context, request, {
    ofUser: (user) => Promise.resolve(ofUser(directory, user)),
    ofGroup: (group) => Promise.resolve(ofGroup(directory, group)),
    holdersOf: (policy) => holdersOf({ directory }, policy),
  });
};

interface Entities {
  readonly ofUser: (name: string) => Promise<readonly object[]>;
  readonly ofGroup: (name: string) => Promise<readonly object[]>;
  readonly holdersOf: (policy: string) => { readonly users: readonly string[]; readonly groups: readonly string[] };
}

/** Policy mappings of the named users, groups and policies, or of all policies if none is named. */
export async function entitiesResponse(
  context: AdminContext,
  request: AdminRequest,
  entities: Entities,
): Promise<AdminResponse> {
  const named = (name: string): string[] =>
    request.query.pairs.flatMap(([key, value]) => (key === name ? [value] : []));
  const [users, groups, policies] = [named('user'), named('group'), named('policy')];
  const isAll = users.length + groups.length + policies.length === 0;
  const asked = isAll ? (await context.changes.directory()).policyNames : policies;
  const mappings = asked.flatMap((policy) => {
    const holders = entities.holdersOf(policy);
    if (holders.users.length + holders.groups.length === 0) return [];
    return [{ policy, users: listOrNull(holders.users), groups: listOrNull(holders.groups) }];
  });
  return sealedJson(request, {
    timestamp: new Date(context.clock.now()).toISOString(),
    ...(users.length > 0 && { userMappings: (await Promise.all(users.map(entities.ofUser))).flat() }),
    ...(groups.length > 0 && { groupMappings: (await Promise.all(groups.map(entities.ofGroup))).flat() }),
    ...(mappings.length > 0 && { policyMappings: mappings }),
  });
}

const listOrNull = (names: readonly string[]): readonly string[] | null => (names.length === 0 ? null : names);

function ofUser(directory: Directory, user: string): object[] {
  const policies = directory.userAttachments.get(user)?.policies ?? [];
  const memberOfMappings = directory.groupsOf(user).flatMap((group) => ofGroup(directory, group));
  if (policies.length + memberOfMappings.length === 0) return [];
  return [{ user, policies, ...(memberOfMappings.length > 0 && { memberOfMappings }) }];
}

export function ofGroup(directory: Directory, group: string, shown = (name: string) => name): object[] {
  const policies = directory.groupAttachments.get(group)?.policies ?? [];
  return policies.length === 0 ? [] : [{ group: shown(group), policies }];
}
