/** What the `ilm tier` commands share. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { argument } from '../command/positionals.js';
import type { FlagValues } from '../command/command.js';
import { givenSecret, secretFlags } from '../command/secrets.js';
import type { AdminCommand } from './admin-command.js';

export const tierArguments = { target: argument('ALIAS'), name: argument('tier name') };

export const tierKeyFlags = { 'access-key': Flags.string({ description: 'access key for the tier' }), ...secretFlags };

export function tierName(name: string): string {
  if (name === '') throw new UsageError('The tier name is empty.', 'List the tiers with `mts ilm tier ls ALIAS`.');
  return name;
}

export async function tierKeys(
  flags: FlagValues<typeof tierKeyFlags>,
): Promise<[accessKey: string, secretKey: string]> {
  const [accessKey, secretKey] = [flags['access-key'], await givenSecret(flags)];
  if (accessKey && secretKey) return [accessKey, secretKey];
  throw new UsageError('The credentials of the tier are missing.', 'Specify --access-key and --secret-key-file.');
}

/** Prints a result. Its JSON form has the fields that mc prints, empty unless `details` sets them. */
export function sayTierResult(command: AdminCommand, name: string, line: string, details: object = {}): void {
  command.say({ status: 'success', tierName: name, tierType: '', tierEndpoint: '', bucket: '', ...details }, line);
}
