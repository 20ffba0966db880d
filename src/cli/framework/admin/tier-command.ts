/** What the `ilm tier` commands share. */
import { Flags, type Command } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { loadTiers, type TierCalls } from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import type { FlagValues } from '../command/command.js';
import { givenSecret, secretFlags } from '../command/secrets.js';
import { AdminCommand } from './admin-command.js';

export const tierArguments = { target: argument('ALIAS'), name: argument('tier name') };

export const tierKeyFlags = { 'access-key': Flags.string({ description: 'access key for the tier' }), ...secretFlags };

export abstract class TierCommand<T extends typeof Command> extends AdminCommand<T> {
  protected async tiers(target: string): Promise<TierCalls> {
    const { TierCalls: Calls } = await loadTiers();
    return new Calls(this.server(target).s3);
  }

  protected tierName(name: string): string {
    if (name === '') throw new UsageError('The tier name is empty.', 'List the tiers with `mts ilm tier ls ALIAS`.');
    return name;
  }

  protected async tierKeys(flags: FlagValues<typeof tierKeyFlags>): Promise<[accessKey: string, secretKey: string]> {
    const [accessKey, secretKey] = [flags['access-key'], await givenSecret(flags)];
    if (accessKey && secretKey) return [accessKey, secretKey];
    throw new UsageError('The credentials of the tier are missing.', 'Specify --access-key and --secret-key-file.');
  }

  /** The result in mc's form. */
  protected done(tierName: string, line: string, details: object = {}): void {
    this.say({ status: 'success', tierName, tierType: '', tierEndpoint: '', bucket: '', ...details }, line);
  }
}
