import { EXIT_HELP, failWith, tierArguments, TierCommand, tierKeyFlags } from '../../../src/cli/framework/index.js';

export default class IlmTierUpdate extends TierCommand<typeof IlmTierUpdate> {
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
    const keys = await this.tierKeys(this.flags);
    const tiers = await this.tiers(target);
    await tiers.setKeys(this.tierName(name), ...keys).catch(failWith('Unable to update the remote tier.'));
    this.done(name, `Updated remote tier ${name}`);
  }
}
