import {
  AdminCommand,
  EXIT_HELP,
  failWith,
  sayTierResult,
  tierArguments,
  tierKeyFlags,
  tierKeys,
  tierName,
} from '../../../src/cli/framework/index.js';

export default class IlmTierUpdate extends AdminCommand<typeof IlmTierUpdate> {
  static override summary = 'Change the credentials of a remote tier.';
  static override description = `The server tests the new credentials before it stores them. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:tier:edit'];
  static override args = tierArguments;
  static override flags = tierKeyFlags;
  static override examples = [
    {
      description: 'Rotate the credentials of the tier WARM.',
      command: '<%= config.bin %> ilm tier update local WARM --access-key tiering2 --secret-key-file secret.txt',
    },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.given();
    const keys = await tierKeys(this.flags);
    const tiers = await this.tiers(target);
    await tiers.setKeys(tierName(name), ...keys).catch(failWith('Unable to update the remote tier.'));
    sayTierResult(this, name, `Updated remote tier ${name}`);
  }
}
