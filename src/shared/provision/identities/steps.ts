/**
 * The requests that change users, groups and access keys, each in the stage in which it is safe.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 * A run makes its requests (steps) in stages, one stage after the other. A MinIO site is a MinIO server with site
 * replication, and its peers are the other sites. An import is a request to the IAM import API (admin:ImportIAM).
 */
import { randomBytes } from 'node:crypto';
import { UsageError } from '../../base/index.js';
import type { AccountStatus, Identities } from '../../client/index.js';
import { BUILT_IN_DOCUMENTS } from '../../policy/index.js';
import { statementsOf, type PolicyUpdate } from '../documents.js';
import { inGroupsOf, isEmpty, nameSet, SECTIONS, type Entries, type Json, type Need, type Step } from '../types.js';
import { narrows } from './peer-policies.js';
import type { IdentitySection } from './state.js';
import { without, type Transition } from './transition.js';

/**
 * Adds a step.
 * @param needs the permissions that the step needs. A string is an admin action without its `admin:` prefix, and false
 * is ignored.
 */
type Add = (stage: Step['stage'], needs: readonly (string | Need | false)[], run: Step['run']) => void;

/** Servers limit the size of a request. */
const MEMBERS_PER_REQUEST = 400;

const HOLD_DOCUMENT = JSON.stringify({
  Version: '2012-10-17',
  Statement: statementsOf(BUILT_IN_DOCUMENTS['consoleAdmin'] as Json).map((statement) => ({
    ...statement,
    Effect: 'Deny',
  })),
});

/**
 * A random secret key that nobody knows, which keeps credentials unusable until they are fully set up. If the run is
 * interrupted, the next run sees that the secret key differs from the file's, and finishes the setup.
 */
const unknownSecret = (): string => randomBytes(20).toString('hex');
const UNKNOWN_SECRET = /^[\da-f]{40}$/;

export function policyUpdates(iam: Identities, transition: Transition): PolicyUpdate[] {
  return [...transition.wanted.policies]
    .filter(([name]) => transition.changedFields('policies', name).length > 0)
    .map(([name, { policy }]) => ({
      subject: `policy ${name}`,
      entry: ['policies', name],
      before: transition.current.policies.get(name)?.policy ?? {},
      after: policy,
      write: (document) => iam.policies.create(name, JSON.stringify(document)),
    }));
}

/** @param isMinioSite MinIO does not send what it imports to its peer sites */
export function identitySteps(iam: Identities, transition: Transition, isMinioSite = false): Step[] {
  const steps: Step[] = [];
  const adder =
    (section: IdentitySection, name: string): Add =>
    (stage, actions, run) => {
      const needs = actions.flatMap((need) => (typeof need === 'string' ? { action: `admin:${need}` } : need || []));
      steps.push({ stage, subject: `${SECTIONS[section].kind} ${name}`, entry: [section, name], needs, run });
    };
  for (const name of transition.names('users')) userSteps(iam, transition, name, adder('users', name), isMinioSite);
  for (const name of transition.names('groups')) groupSteps(iam, transition, name, adder('groups', name), isMinioSite);
  for (const name of transition.names('accessKeys')) keySteps(iam, transition, name, adder('accessKeys', name));
  const removed = transition.names('policies').filter((name) => !transition.wanted.policies.has(name));
  const holds = nameSet(
    steps.flatMap(({ stage, entry }) => (stage === 'hold' && entry ? transition.holdPolicies(entry[1]) : [])),
  );
  const resumed = [...transition.current.held].flatMap(([user, list]) => (transition.endsHold(user) ? list : []));
  const used = nameSet([...holds, ...resumed]);
  for (const name of used)
    adder('policies', name)('deny', ['CreatePolicy'], () => iam.policies.create(name, HOLD_DOCUMENT));
  const kept = [...transition.remainingHolds().values()].flat();
  removed.push(...without(nameSet([...used, ...transition.current.holdPolicies]), kept));
  for (const name of removed) adder('policies', name)('cleanup', ['DeletePolicy'], () => iam.policies.remove(name));
  return steps;
}

const toAttach = (status: AccountStatus): string => (status === 'enabled' ? 'AttachUserOrGroupPolicy' : 'ImportIAM');

/**
 * Sets the attached policies. For a disabled user or group it uses an import, because the server may refuse the
 * ordinary call that attaches policies.
 */
function setPolicies(
  iam: Identities,
  kind: 'user' | 'group',
  name: string,
  status: AccountStatus,
  policies: readonly string[],
  isMinioSite: boolean,
): Promise<void> {
  // Send a comma for "no policies". For an empty string, MinIO deletes the policy mapping, and its periodic comparison
  // of the sites then restores the policies that a peer still has.
  const none = isMinioSite ? ',' : '';
  return status === 'enabled'
    ? iam.policies.replace(policies, { [kind]: name })
    : iam.importEntry(`${kind}_mappings`, name, { version: 1, policy: policies.join() || none });
}

function userSteps(iam: Identities, transition: Transition, name: string, add: Add, isMinioSite: boolean): void {
  const { current, wanted } = transition;
  const [before, after] = [current.users.get(name), wanted.users.get(name)];
  // Also disable a user who is to be removed. The server removes a user in several writes, and the first write can lift
  // a Deny while the user's credentials still work.
  if (before?.status === 'enabled' && after?.status !== 'enabled')
    add('revoke', ['DisableUser'], () => iam.users.setStatus(name, 'disabled'));
  if (after === undefined) return add('remove', ['DeleteUser'], () => iam.users.remove(name));

  const status = before?.status === 'disabled' ? 'disabled' : after.status;
  const attach = (policies: readonly string[]): Promise<void> =>
    setPolicies(iam, 'user', name, status, policies, isMinioSite);
  const attached = current.attached.users.get(name) ?? [];
  const beginsHold = !current.held.has(name) && transition.needsHold(name);
  const isHeld = beginsHold || transition.endsHold(name);
  const isLocked = before === undefined && !transition.exposure(name).isSafe;
  const setsSecret = before?.secretKey !== after.secretKey;
  const setsPolicies = !isHeld && attached.join() !== after.policies.join();
  const existing = attached.filter((policy) => current.policies.has(policy));
  if (beginsHold) add('hold', [toAttach(status)], () => attach([...existing, ...transition.holdPolicies(name)]));
  // True if an interrupted run has enabled the user with a random secret key (see `enableOnSites`). The peers may then
  // still lack the user's policies, so those are sent again before the real secret key is set.
  const isUnsent = isMinioSite && !isHeld && status === 'enabled' && UNKNOWN_SECRET.test(before?.secretKey ?? '');
  const enablesOnSites = isMinioSite && status !== after.status;
  if (enablesOnSites) checkKeysOnSites(transition, name, existing, after.policies);
  if (setsSecret || setsPolicies)
    add('attach', [setsSecret && 'CreateUser', (setsPolicies || isUnsent) && toAttach(status)], async () => {
      if (isUnsent) await attach(existing);
      if (setsSecret) await iam.users.put(name, isLocked ? unknownSecret() : after.secretKey, status);
      if (setsPolicies) await attach(after.policies);
    });
  if (isHeld || isLocked || status !== after.status)
    add(
      'enable',
      [
        isHeld && toAttach(status),
        (isLocked || enablesOnSites) && 'CreateUser',
        status !== after.status && 'EnableUser',
        enablesOnSites && toAttach('enabled'),
      ],
      async () => {
        const policies = after.policies.filter((policy) => wanted.policies.has(policy));
        if (isHeld) await attach(policies);
        if (isLocked) await iam.users.put(name, after.secretKey, status);
        if (enablesOnSites) await enableOnSites(iam, name, after.secretKey, policies);
        else if (status !== after.status) await iam.users.setStatus(name, after.status);
      },
    );
}

/**
 * Throws UsageError if enabling the user would let their access keys use, on the peers, permissions that this run
 * revokes.
 */
function checkKeysOnSites(
  transition: Transition,
  user: string,
  before: readonly string[],
  after: readonly string[],
): void {
  if (!narrows(transition, before, after)) return;
  for (const [name, key] of transition.wanted.accessKeys)
    if (key.user === user && transition.staysEnabled('accessKeys', name))
      throw new UsageError(
        `Nothing was changed, because access key ${name} would have the former policies of ${user} on MinIO's peer sites for a moment.`,
        `Apply the file with "status: disabled" for ${user} first, and enable the user in a second run.`,
      );
}

/**
 * Enables a user on a MinIO site, whose peers still have the user's former policies. The user first gets a random
 * secret key, so that nobody can use those policies. Attaching the new policies then sends them to the peers, and only
 * after that is the real secret key set.
 */
async function enableOnSites(
  iam: Identities,
  name: string,
  secretKey: string,
  policies: readonly string[],
): Promise<void> {
  await iam.users.put(name, unknownSecret(), 'enabled');
  await iam.policies.replace(policies, { user: name });
  await iam.users.put(name, secretKey, 'enabled');
}

function groupSteps(
  iam: Identities,
  { current, wanted }: Transition,
  name: string,
  add: Add,
  isMinioSite: boolean,
): void {
  const [before, after] = [current.groups.get(name), wanted.groups.get(name)];
  const joining = without(after?.members, before?.members);
  // Skip the members whom this run deletes, because deleting a user also ends their memberships.
  const leaving = without(before?.members, after?.members).filter(
    (user) => wanted.users.has(user) || !current.users.has(user),
  );
  const inParts = (method: 'add' | 'remove', members: readonly string[]) => async (): Promise<void> => {
    for (const part of inGroupsOf(MEMBERS_PER_REQUEST, members)) await iam.groups[method](name, part);
  };
  if (joining.length > 0) add('join', ['AddUserToGroup'], inParts('add', joining));
  if (leaving.length > 0) add('leave', ['RemoveUserFromGroup'], inParts('remove', leaving));
  if (after === undefined) return add('enable', ['RemoveUserFromGroup'], () => iam.groups.remove(name, []));
  const status = before?.status ?? 'enabled';
  const setsPolicies = (current.attached.groups.get(name) ?? []).join() !== after.policies.join();
  // MinIO, unlike mts, accepts the ordinary attach call for a disabled group. Use that call on a MinIO site, because
  // MinIO would not send an import to its peers.
  const attachedAs = isMinioSite ? 'enabled' : status;
  const needs = [
    before === undefined && 'AddUserToGroup',
    setsPolicies && toAttach(attachedAs),
    status !== after.status && (status === 'enabled' ? 'DisableGroup' : 'EnableGroup'),
  ];
  if (needs.some(Boolean))
    add('attach', needs, async () => {
      if (before === undefined) await iam.groups.add(name, []);
      if (setsPolicies) await setPolicies(iam, 'group', name, attachedAs, after.policies, isMinioSite);
      if (status !== after.status) await iam.groups.setStatus(name, after.status);
    });
}

function keySteps(iam: Identities, transition: Transition, name: string, add: Add): void {
  const [before, after] = [transition.current.accessKeys.get(name), transition.wanted.accessKeys.get(name)];
  const isOwn = (after ?? before)?.user === transition.current.caller.user;
  if (after === undefined)
    return add('revoke', [{ action: 'admin:RemoveServiceAccount', isOwn }], () => iam.accessKeys.remove(name));
  if (before === undefined) {
    const ownerStatus = transition.wanted.users.get(after.user)?.status;
    const needs = [
      ownerStatus === 'disabled' ? 'ImportIAM' : { action: 'admin:CreateServiceAccount', isOwn },
      after.status === 'disabled' && 'UpdateServiceAccount',
    ];
    return add('keys', needs, () => createKey(iam, name, after, ownerStatus));
  }
  if (transition.changedFields('accessKeys', name).length === 0) return;
  const stage = after.status === 'disabled' ? 'revoke' : before.status === 'enabled' ? 'attach' : 'keys';
  add(stage, ['UpdateServiceAccount'], () => editKey(iam, name, before, after));
}

/** Always sends the policy, which MinIO would otherwise remove. */
function editKey(
  iam: Identities,
  name: string,
  before: Entries['accessKeys'],
  after: Entries['accessKeys'],
): Promise<void> {
  const ifChanged = (field: 'secretKey' | 'name' | 'description'): string | undefined =>
    before[field] === after[field] ? undefined : after[field];
  return iam.accessKeys.edit(name, {
    newSecretKey: ifChanged('secretKey'),
    newStatus: after.status === 'enabled' ? 'on' : 'off',
    newPolicy: after.policy,
    newName: ifChanged('name'),
    newDescription: ifChanged('description'),
    newExpiration: before.expiration === after.expiration ? undefined : new Date(Date.parse(after.expiration) || 0),
  });
}

async function createKey(
  iam: Identities,
  accessKey: string,
  key: Entries['accessKeys'],
  ownerStatus: AccountStatus = 'enabled',
): Promise<void> {
  const { user, name, description } = key;
  // The server creates every key as enabled. A key that is to be disabled gets a random secret key first, so that it is
  // never usable.
  const secretKey = key.status === 'enabled' ? key.secretKey : unknownSecret();
  const policy = isEmpty(key.policy) ? undefined : key.policy;
  const fields = {
    accessKey,
    secretKey,
    name,
    description,
    expiration: key.expiration === 'never' ? undefined : new Date(key.expiration),
  };
  try {
    if (ownerStatus === 'enabled') await iam.accessKeys.create({ ...fields, targetUser: user, policy });
    // MinIO creates the key of a disabled user only in an import.
    else
      await iam.importEntry('svcaccts', accessKey, {
        ...fields,
        parent: user,
        claims: {},
        sessionPolicy: policy,
        status: 'on',
      });
  } catch (error) {
    // Another run, or an attempt whose response was lost, may have created the key. Only its owner is checked here:
    // after all steps, `mts apply` compares the server with the file again, which finds any other difference.
    if ((await iam.accessKeys.serviceAccount(accessKey).catch(() => undefined))?.parentUser !== user) throw error;
  }
  if (secretKey !== key.secretKey) await editKey(iam, accessKey, { ...key, secretKey }, key);
}
