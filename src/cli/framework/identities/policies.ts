/** Flags for policy attachments. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import type { PolicyHolder } from '../../../shared/client/index.js';
import type { FlagValues } from '../command/command.js';

export const holderFlags = {
  user: Flags.string({ char: 'u', description: 'user to attach the policy to or detach it from' }),
  group: Flags.string({ char: 'g', description: 'group to attach the policy to or detach it from' }),
};

/** The user or group selected by `--user` or `--group`. */
export function policyHolder({ user, group }: FlagValues<typeof holderFlags>): PolicyHolder {
  if ((user === undefined) === (group === undefined))
    throw new UsageError('Exactly one of --user and --group is required.');
  return { user, group };
}

const entityFlag = (char: 'u' | 'g' | 'p', description: string) =>
  Flags.string({ char, multiple: true, multipleNonGreedy: true, description });

export const entityFlags = {
  user: entityFlag('u', 'list the policies of this user'),
  group: entityFlag('g', 'list the policies of this group'),
  policy: entityFlag('p', 'list the users and groups that have this policy'),
};
