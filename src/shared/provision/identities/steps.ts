/** The requests that change users, groups and access keys, each in the stage in which it is safe. */
import { randomBytes } from 'node:crypto';
import type { AccountStatus, Identities } from '../../client/index.js';
import { BUILT_IN_DOCUMENTS } from '../../policy/index.js';
import { statementsOf, type PolicyUpdate } from '../documents.js';
import { isEmpty, SECTIONS, type Entries, type Json, type Step } from '../types.js';
import { HOLD_POLICY, type IdentitySection } from './state.js';
import { without, type Transition } from './transition.js';

type Add = (stage: Step['stage'], run: Step['run']) => void;

const HOLD_DOCUMENT = JSON.stringify({
  Version: '2012-10-17',
  Statement: statementsOf(BUILT_IN_DOCUMENTS['consoleAdmin'] as Json).map((statement) => ({
    ...statement,
    Effect: 'Deny',
  })),
});

/** Nobody can use credentials with this secret, and the next run sees that they are unfinished. */
const unknownSecret = (): string => randomBytes(20).toString('hex');

export function policyUpdates(iam: Identities, transition: Transition): PolicyUpdate[] {
  return [...transition.wanted.policies]
    .filter(([name]) => transition.changedFields('policies', name).length > 0)
    .map(([name, { policy }]) => ({
      subject: `policy ${name}`,
      before: transition.current.policies.get(name)?.policy ?? {},
      after: policy,
      write: (document) => iam.policies.create(name, JSON.stringify(document)),
    }));
}

export function identitySteps(iam: Identities, transition: Transition): Step[] {
  const steps: Step[] = [];
  const adder =
    (section: IdentitySection, name: string): Add =>
    (stage, run) =>
      void steps.push({ stage, subject: `${SECTIONS[section].kind} ${name}`, run });
  for (const name of transition.names('users')) userSteps(iam, transition, name, adder('users', name));
  for (const name of transition.names('groups')) groupSteps(iam, transition, name, adder('groups', name));
  for (const name of transition.names('accessKeys')) keySteps(iam, transition, name, adder('accessKeys', name));
  const removed = transition.names('policies').filter((name) => !transition.wanted.policies.has(name));
  const holds = transition.current.held.size > 0 || steps.some(({ stage }) => stage === 'hold');
  if (holds) adder('policies', HOLD_POLICY)('deny', () => iam.policies.create(HOLD_POLICY, HOLD_DOCUMENT));
  if (holds || transition.current.hasHoldPolicy) removed.push(HOLD_POLICY);
  for (const name of removed) adder('policies', name)('cleanup', () => iam.policies.remove(name));
  return steps;
}

/** Servers change the policies of a disabled user or group only in an import. */
function setPolicies(
  iam: Identities,
  kind: 'user' | 'group',
  name: string,
  status: AccountStatus,
  policies: readonly string[],
): Promise<void> {
  return status === 'enabled'
    ? iam.policies.replace(policies, { [kind]: name })
    : iam.importEntry(`${kind}_mappings`, name, { version: 1, policy: policies.join() });
}

function userSteps(iam: Identities, transition: Transition, name: string, add: Add): void {
  const { current, wanted } = transition;
  const [before, after] = [current.users.get(name), wanted.users.get(name)];
  // A removal takes several writes, of which the first can lift a Deny.
  if (before?.status === 'enabled' && after?.status !== 'enabled')
    add('revoke', () => iam.users.setStatus(name, 'disabled'));
  if (after === undefined) return add('remove', () => iam.users.remove(name));

  const status = before?.status === 'disabled' ? 'disabled' : after.status;
  const attach = (policies: readonly string[]): Promise<void> => setPolicies(iam, 'user', name, status, policies);
  const attached = current.attached.users.get(name) ?? [];
  const isHeld = current.held.has(name) || transition.needsHold(name);
  const isLocked = before === undefined && !transition.exposure(name).isSafe;
  const setsSecret = before?.secretKey !== after.secretKey;
  const setsPolicies = !isHeld && attached.join() !== after.policies.join();
  if (isHeld && !current.held.has(name))
    add('hold', () => attach([...attached.filter((policy) => current.policies.has(policy)), HOLD_POLICY]));
  if (setsSecret || setsPolicies)
    add('attach', async () => {
      if (setsSecret) await iam.users.put(name, isLocked ? unknownSecret() : after.secretKey, status);
      if (setsPolicies) await attach(after.policies);
    });
  if (isHeld || isLocked || status !== after.status)
    add('enable', async () => {
      if (isHeld) await attach(after.policies.filter((policy) => wanted.policies.has(policy)));
      if (isLocked) await iam.users.put(name, after.secretKey, status);
      if (status !== after.status) await iam.users.setStatus(name, after.status);
    });
}

function groupSteps(iam: Identities, { current, wanted }: Transition, name: string, add: Add): void {
  const [before, after] = [current.groups.get(name), wanted.groups.get(name)];
  const joining = without(after?.members, before?.members);
  // The removal of a user has ended their memberships.
  const leaving = without(before?.members, after?.members).filter(
    (user) => wanted.users.has(user) || !current.users.has(user),
  );
  if (joining.length > 0) add('join', () => iam.groups.add(name, joining));
  if (leaving.length > 0) add('leave', () => iam.groups.remove(name, leaving));
  if (after === undefined) return add('enable', () => iam.groups.remove(name, []));
  const status = before?.status ?? 'enabled';
  const setsPolicies = (current.attached.groups.get(name) ?? []).join() !== after.policies.join();
  if (before === undefined || setsPolicies || status !== after.status)
    add('attach', async () => {
      if (before === undefined) await iam.groups.add(name, []);
      if (setsPolicies) await setPolicies(iam, 'group', name, status, after.policies);
      if (status !== after.status) await iam.groups.setStatus(name, after.status);
    });
}

function keySteps(iam: Identities, transition: Transition, name: string, add: Add): void {
  const [before, after] = [transition.current.accessKeys.get(name), transition.wanted.accessKeys.get(name)];
  if (after === undefined) return add('revoke', () => iam.accessKeys.remove(name));
  if (before === undefined)
    return add('keys', () => createKey(iam, name, after, transition.wanted.users.get(after.user)?.status));
  if (transition.changedFields('accessKeys', name).length === 0) return;
  const stage = after.status === 'disabled' ? 'revoke' : before.status === 'enabled' ? 'attach' : 'keys';
  add(stage, () => editKey(iam, name, before, after));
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
  // A key is enabled when it is created.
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
    // Another run, or an attempt whose response was lost, may have created it. The final comparison checks the rest.
    if ((await iam.accessKeys.serviceAccount(accessKey).catch(() => undefined))?.parentUser !== user) throw error;
  }
  if (secretKey !== key.secretKey) await editKey(iam, accessKey, { ...key, secretKey }, key);
}
