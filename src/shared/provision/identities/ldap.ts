/**
 * Refuses a provisioning file with built-in users and groups on a MinIO server that uses LDAP. MinIO would treat their
 * names as LDAP names, and give the declared policies and access keys to the LDAP users or groups of those names.
 */
import { UsageError } from '../../base/index.js';
import { isExternalGroup } from '../../policy/index.js';
import type { ProvisioningFile } from '../file/read.js';
import { about, type Target } from '../target.js';
import type { Step } from '../types.js';
import { unlessRefused } from './caller.js';
import type { ServerIdentities } from './state.js';
import type { Transition } from './transition.js';

/** Whether the server uses LDAP; undefined if that cannot be determined. */
async function usesLdap({ admin }: Target, { caller, attached }: ServerIdentities): Promise<boolean | undefined> {
  if ('ldapUser' in caller.claims) return true;
  const services = (await unlessRefused(admin.info()))?.services;
  const answer = services ? Boolean(services.ldap?.status) : await unlessRefused(admin.usesLdap());
  // If the server does not say, conclude "no LDAP" only if this request is made by a built-in user, and no policy is
  // attached to an LDAP name. With LDAP, the policies of a built-in user have no effect, so that user would not have
  // been allowed to read the server's identities, which has already succeeded.
  const isUnlikely = caller.kind === 'built-in' && ![...attached.external.keys()].some(isExternalGroup);
  return answer ?? (isUnlikely ? false : undefined);
}

/** Throws UsageError. */
export async function checkWithoutLdap(
  target: Target,
  file: ProvisioningFile,
  { current, wanted }: Transition,
  steps: readonly Step[],
): Promise<void> {
  const step = steps.find(({ stage, entry }) =>
    entry?.[0] === 'accessKeys'
      ? !current.accessKeys.has(entry[1]) && wanted.accessKeys.get(entry[1])?.user !== current.caller.user
      : entry?.[0] !== 'policies' && stage !== 'remove',
  );
  if (step?.entry === undefined || target.root !== undefined || (await target.s3.identify()) === 'mts') return;
  const answer = await about('Asking whether the server uses LDAP', usesLdap(target, current));
  if (answer === false) return;
  const problem = answer
    ? `MinIO uses LDAP, so it cannot change the built-in ${step.subject}, and could change an LDAP account of the same name instead`
    : `${step.subject} can be changed only if MinIO does not use LDAP, and finding that out needs admin:ServerInfo or admin:ListUsers`;
  const [section, name] = step.entry;
  throw file.declared[section].has(name)
    ? file.problem(step.entry, problem)
    : new UsageError(`Nothing was changed: ${problem}.`);
}
