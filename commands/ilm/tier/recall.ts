import { AdminCommand, EXIT_HELP, failWith, tierArguments, tierName } from '../../../src/cli/framework/index.js';

export default class IlmTierRecall extends AdminCommand<typeof IlmTierRecall> {
  static override summary = 'Move all data of a remote tier back to the drives.';
  static override description =
    'Starts a background job that restores every version permanently and deletes it from the tier. First remove ' +
    `or disable the lifecycle rules that transition to the tier. MinIO does not support this command. ${EXIT_HELP}`;
  static override args = tierArguments;
  static override examples = [
    { description: 'Empty the tier WARM.', command: '<%= config.bin %> ilm tier recall local WARM' },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.given();
    const tiers = await this.tiers(target);
    const id = await tiers.recall(tierName(name)).catch(failWith('Unable to recall the remote tier.'));
    this.say(
      { status: 'success', tierName: name, id },
      `Started job \`${id}\` to recall tier ${name}. Follow it with \`mts admin jobs status ${target} ${id}\`.`,
    );
  }
}
