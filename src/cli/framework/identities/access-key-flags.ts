/** Flags for creating, editing and listing access keys. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import {
  loadIdentities,
  type AccessKeyChange,
  type KeyListType,
  type KeyOwners,
  type NewAccessKey,
} from '../../../shared/client/index.js';
import { loadPolicyFile, parseEnd } from '../../operations/index.js';
import { givenSecret, secretFlags } from '../command/secrets.js';
import type { FlagValues } from '../command/command.js';

export const accessKeyFlags = {
  ...secretFlags,
  policy: Flags.string({
    description: 'inline policy file; the key is limited to actions that both this policy and its parent user allow',
  }),
  name: Flags.string({ description: 'friendly name of the access key' }),
  description: Flags.string({ aliases: ['comment'], description: 'description of the access key' }),
  expiry: Flags.string({ description: 'expiry date or time, e.g. 2027-01-31 or 2027-01-31T18:00:00Z' }),
  'expiry-duration': Flags.string({ description: 'time until the access key expires, e.g. 30d' }),
};

export const newAccessKeyFlags = {
  'access-key': Flags.string({ description: 'access key; generated if omitted, as is the secret key' }),
  ...accessKeyFlags,
};

export async function newAccessKey(flags: FlagValues<typeof newAccessKeyFlags>): Promise<NewAccessKey> {
  const { newCredentials } = await loadIdentities();
  const random = newCredentials();
  return {
    accessKey: flags['access-key'] ?? random.accessKey,
    secretKey: (await givenSecret(flags)) ?? random.secretKey,
    name: flags.name,
    description: flags.description,
    policy: await policyIn(flags.policy),
    expiration: endOf(flags),
  };
}

export async function accessKeyChange(flags: FlagValues<typeof accessKeyFlags>): Promise<AccessKeyChange> {
  const change = {
    newSecretKey: await givenSecret(flags),
    newName: flags.name,
    newDescription: flags.description,
    newPolicy: await policyIn(flags.policy),
    newExpiration: endOf(flags),
  };
  if (Object.values(change).every((value) => value === undefined))
    throw new UsageError('No changes were specified.', 'Specify a flag such as --name or --secret-key-file.');
  return change;
}

/** True if the change can take access away; false if it affects only the key's name and description. */
export const mayRevoke = ({ newSecretKey, newPolicy, newExpiration }: AccessKeyChange): boolean =>
  [newSecretKey, newPolicy, newExpiration].some((value) => value !== undefined);

async function policyIn(file: string | undefined): Promise<object | undefined> {
  if (file === undefined) return undefined;
  const { readPolicyFile } = await loadPolicyFile();
  return JSON.parse(await readPolicyFile(file)) as object;
}

function endOf({ expiry, 'expiry-duration': duration }: FlagValues<typeof accessKeyFlags>): Date | undefined {
  if (expiry !== undefined && duration !== undefined)
    throw new UsageError('--expiry and --expiry-duration are mutually exclusive.', 'Specify only one of them.');
  const end = expiry ?? duration;
  return end === undefined ? undefined : parseEnd(end, Date.now());
}

export const keyListFlags = {
  all: Flags.boolean({ description: 'list the access keys of all users' }),
  self: Flags.boolean({ description: 'list only your own access keys' }),
  'users-only': Flags.boolean({ description: 'list only users, without their access keys' }),
  'temp-only': Flags.boolean({ description: 'list only temporary (STS) credentials' }),
  'svcacc-only': Flags.boolean({ description: 'list only permanent access keys (service accounts)' }),
};

/**
 * The users whose keys are listed, and the key type, as the arguments and flags select them. The default, `visible`,
 * means all users, or only the caller if the caller may not list other users.
 */
export function keyChoice(
  names: readonly string[],
  flags: FlagValues<typeof keyListFlags>,
): [whose: KeyOwners, kind: KeyListType] {
  const kinds = (
    [
      ['users-only', 'users-only'],
      ['temp-only', 'sts-only'],
      ['svcacc-only', 'svcacc-only'],
    ] as const
  ).filter(([flag]) => flags[flag]);
  const owners = [...(names.length > 0 ? [names] : []), ...(['all', 'self'] as const).filter((flag) => flags[flag])];
  if (owners.length > 1) throw new UsageError('Specify only one of user names, --all and --self.');
  if (kinds.length > 1) throw new UsageError('Specify only one of --users-only, --temp-only and --svcacc-only.');
  return [owners[0] ?? 'visible', kinds[0]?.[1] ?? 'all'];
}
