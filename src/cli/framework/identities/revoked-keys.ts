/** Flags for revoking temporary credentials. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import type { FlagValues } from '../command/command.js';

export const revokeFlags = {
  all: Flags.boolean({ description: 'revoke all temporary credentials of the user' }),
  'token-type': Flags.string({ description: 'revoke only credentials issued with this token type' }),
  self: Flags.boolean({ description: 'revoke your own temporary credentials' }),
};

/**
 * The token type to revoke; undefined for all types. Throws a UsageError unless exactly one of a user and --self, and
 * exactly one of --all and --token-type, are given.
 */
export function revokedType(
  user: string | undefined,
  { all, self, 'token-type': type }: FlagValues<typeof revokeFlags>,
): string | undefined {
  if (self === (user !== undefined)) throw new UsageError('Specify either a user or --self.');
  if (all === (type !== undefined)) throw new UsageError('Exactly one of --all and --token-type is required.');
  return type;
}
