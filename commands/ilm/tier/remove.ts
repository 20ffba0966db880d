import { Flags } from '@oclif/core';
import {
  AdminCommand,
  confirmByFlag,
  EXIT_HELP,
  failWith,
  sayTierResult,
  tierArguments,
  tierName,
} from '../../../src/cli/framework/index.js';

export default class IlmTierRemove extends AdminCommand<typeof IlmTierRemove> {
  static override summary = 'Remove an empty remote tier.';
  static override description = `To empty a tier, use \`ilm tier recall\`. ${EXIT_HELP}`;
  static override aliases = ['ilm:tier:rm'];
  static override args = tierArguments;
  static override flags = {
    force: Flags.boolean({ description: 'remove a tier that is offline or not empty; its objects become unreadable' }),
    dangerous: Flags.boolean({ description: 'confirm --force' }),
  };
  static override examples = [
    { description: 'Remove the tier WARM.', command: '<%= config.bin %> ilm tier rm local WARM' },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.given();
    const { force, dangerous } = this.flags;
    if (force)
      confirmByFlag(dangerous, '--force makes the objects on the tier unreadable.', 'To confirm, add --dangerous.');
    const tiers = await this.tiers(target);
    await tiers.remove(tierName(name), force).catch(failWith('Unable to remove the remote tier.'));
    sayTierResult(this, name, `Removed remote tier ${name}`);
  }
}
