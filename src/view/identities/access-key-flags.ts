/** What can be said of access keys on the command line: when they are made, changed and listed. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../base/index.js';
import {
  loadIdentities,
  type AccessKeyChange,
  type KeyListType,
  type KeyOwners,
  type NewAccessKey,
} from '../../client/index.js';
import { loadPolicyFile, parseEnd } from '../../operations/index.js';
import { givenSecret, secretFlags } from '../cli/secrets.js';
import type { FlagValues } from '../cli/command.js';

export const accessKeyFlags = {
  ...secretFlags,
  policy: Flags.string({ description: 'file with a policy: the key may do what both it and its user may' }),
  name: Flags.string({ description: 'what people call it' }),
  description: Flags.string({ aliases: ['comment'], description: 'what it is for' }),
  expiry: Flags.string({ description: 'when it ends, e.g. 2027-01-31 or 2027-01-31T18:00:00Z' }),
  'expiry-duration': Flags.string({ description: 'how long it lives, e.g. 30d' }),
};

export const newAccessKeyFlags = {
  'access-key': Flags.string({ description: 'the access key; made up when left out, as the secret is' }),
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
    throw new UsageError('There is nothing to change.', 'Say what with a flag, e.g. --name or --secret-key-file.');
  return change;
}

async function policyIn(file: string | undefined): Promise<object | undefined> {
  if (file === undefined) return undefined;
  const { readPolicyFile } = await loadPolicyFile();
  return JSON.parse(await readPolicyFile(file)) as object;
}

function endOf({ expiry, 'expiry-duration': duration }: FlagValues<typeof accessKeyFlags>): Date | undefined {
  if (expiry !== undefined && duration !== undefined)
    throw new UsageError('The end is given twice.', 'Leave out --expiry or --expiry-duration.');
  const end = expiry ?? duration;
  return end === undefined ? undefined : parseEnd(end, Date.now());
}

export const keyListFlags = {
  all: Flags.boolean({ description: 'of all users' }),
  self: Flags.boolean({ description: 'only your own' }),
  'users-only': Flags.boolean({ description: 'only the users' }),
  'temp-only': Flags.boolean({ description: 'only temporary keys' }),
  'svcacc-only': Flags.boolean({ description: 'only permanent keys' }),
};

/** Which keys the flags mean, and whose: without a word of that `everybody`, or the caller where he may see no others. */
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
  if (owners.length > 1) throw new UsageError('Give names of users, --all or --self.');
  if (kinds.length > 1) throw new UsageError('Give only one of --users-only, --temp-only and --svcacc-only.');
  return [owners[0] ?? 'visible', kinds[0]?.[1] ?? 'all'];
}
