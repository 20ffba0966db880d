/** `--dry-run` of the commands that change objects or files. */
import { Flags } from '@oclif/core';

export const dryRunFlags = {
  'dry-run': Flags.boolean({
    aliases: ['fake'],
    description: 'report what would be done, with totals, without changing anything',
  }),
};
