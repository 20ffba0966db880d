/**
 * The changes in a provisioning file that need the operator's confirmation, chiefly because they may undo an emergency
 * measure, such as disabling a user or replacing a leaked secret key.
 */
import { forEachParallel, getOrInsert } from '../../base/index.js';
import { isUnknownAdminCall } from '../../client/index.js';
import { slowDigest } from '../../hash/index.js';
import { denialsOf } from '../documents.js';
import { about, type Target } from '../target.js';
import { subjectOf, type Change, type Declared, type FieldPath } from '../types.js';
import { without, type Transition } from './transition.js';

const DIGESTS_AT_ONCE = 2;

export interface Confirmation {
  readonly place: FieldPath;
  readonly reason: string;
}

export async function identityConfirmations(
  target: Target,
  transition: Transition,
  declared: Declared,
): Promise<Confirmation[]> {
  const { current, wanted } = transition;
  const confirmations = await retiredSecrets(target, transition);
  for (const section of ['users', 'groups', 'accessKeys'] as const)
    for (const [name, { status }] of wanted[section])
      if (status === 'enabled' && current[section].get(name)?.status === 'disabled')
        confirmations.push({ place: [section, name, 'status'], reason: 'it is disabled, and the file enables it' });
  // An access key that the file declares is missing from `wanted` only if its expiration has passed, or is so near that
  // the server would refuse to set it. In the second case, applying the file removes the key early.
  for (const [name, { expiration = '' }] of declared.accessKeys)
    if (current.accessKeys.has(name) && !wanted.accessKeys.has(name) && Date.parse(expiration) > Date.now())
      confirmations.push({
        place: ['accessKeys', name, 'expiration'],
        reason: 'it stops working now, before its expiration',
      });
  return confirmations;
}

/**
 * Finds the secret keys in the file that the server has removed or replaced before, so that restoring one needs a
 * confirmation. Finds none on MinIO and earlier releases of mts, which have no admin call that reports such keys.
 */
async function retiredSecrets({ s3, iam }: Target, { current, wanted }: Transition): Promise<Confirmation[]> {
  const secrets = new Map<string, readonly [FieldPath, string]>();
  for (const section of ['users', 'accessKeys'] as const)
    for (const [name, { secretKey }] of wanted[section])
      if (secretKey !== current[section].get(name)?.secretKey)
        secrets.set(name, [[section, name, 'secretKey'], secretKey]);
  if (secrets.size === 0 || (await s3.identify()) === 'minio') return [];
  const asked = iam.users.retiredSecrets([...secrets.keys()]).catch((error: unknown) => {
    if (!isUnknownAdminCall(error)) throw error;
  });
  const { accounts = [], unknown = [] } = (await about('Reading the retired secret keys', asked)) ?? {};
  const unreadable =
    'its retired secret keys are not known, because their list is damaged or the primary site is offline';
  const reasons = new Map(unknown.map((name) => [name, unreadable]));
  await forEachParallel(accounts, DIGESTS_AT_ONCE, async ({ name, salt, digests }) => {
    if (digests.includes(await slowDigest(secrets.get(name)?.[1] ?? '', salt)))
      reasons.set(name, 'the file puts back a secret key that was removed or replaced');
  });
  return [...secrets].flatMap(([name, [place]]) => {
    const reason = reasons.get(name);
    return reason === undefined ? [] : { place, reason };
  });
}

export function withConfirmations(changes: readonly Change[], confirmations: readonly Confirmation[]): Change[] {
  const reasons = new Map<string, string[]>();
  for (const { place, reason } of confirmations) getOrInsert(reasons, subjectOf(place), () => []).push(reason);
  return changes.map((change) => {
    const confirmation = reasons.get(`${change.kind} ${change.name}`)?.join(', and ');
    return confirmation === undefined ? change : { ...change, confirmation };
  });
}

/** Detaching a policy looks like a revocation, but grants access if the policy has a Deny. */
export function denialWarnings({ current, wanted }: Transition): string[] {
  return (['users', 'groups'] as const).flatMap((section) =>
    [...wanted[section]].flatMap(([name, { policies }]) =>
      without(current[section].get(name)?.policies, policies)
        .filter((policy) => denialsOf(current.policies.get(policy)?.policy).length > 0)
        .map(
          (policy) =>
            `The Deny of policy ${policy} ends for ${subjectOf([section, name])}, because the file does not list it.`,
        ),
    ),
  );
}
