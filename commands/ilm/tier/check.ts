import {
  AdminCommand,
  EXIT_HELP,
  failWith,
  sayTierResult,
  tierArguments,
  tierName,
} from '../../../src/cli/framework/index.js';

export default class IlmTierCheck extends AdminCommand<typeof IlmTierCheck> {
  static override summary = 'Check that the server can use a remote tier.';
  static override description = `The server writes, reads and deletes a small object on the tier. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:tier:verify'];
  static override args = tierArguments;
  static override examples = [
    { description: 'Check the tier WARM.', command: '<%= config.bin %> ilm tier check local WARM' },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.given();
    const tiers = await this.tiers(target);
    await tiers.check(tierName(name)).catch(failWith('Unable to verify the remote tier.'));
    sayTierResult(this, name, `Remote tier connectivity check for ${name} was successful`);
  }
}
