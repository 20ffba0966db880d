import {
  AdminCommand,
  dryRunFlag,
  EXIT_HELP,
  failWith,
  poolArguments,
  poolsClient,
  sayMovePlan,
} from '../../../src/cli/framework/index.js';

export default class AdminDecommissionStart extends AdminCommand<typeof AdminDecommissionStart> {
  static override hiddenAliases = ['admin:decom:start'];
  static override summary = 'Decommission a pool: move all of its data to the other pools.';
  static override description =
    'The pool takes no new objects from then on, and clients can keep reading and writing. Separate several pools with ' +
    'commas. With --dry-run, the command fails if the data would not fit. It needs admin:Decommission.\n\n' +
    'An encrypted or compressed multipart upload that MinIO began before 2021 does not move; the server warns of ' +
    `it. ${EXIT_HELP}`;
  static override args = poolArguments('one');
  static override flags = dryRunFlag;
  static override examples = [
    {
      description: 'Check whether the data of a pool fits into the others.',
      command: "<%= config.bin %> admin decommission start --dry-run local '/mnt/old{1...4}'",
    },
    {
      description: 'Decommission a pool.',
      command: "<%= config.bin %> admin decommission start local '/mnt/old{1...4}'",
    },
  ];

  async run(): Promise<void> {
    const [alias = '', pool = ''] = await this.given();
    const client = await poolsClient(this, alias);
    if (this.flags['dry-run'])
      return sayMovePlan(this, await client.planDecommission(pool).catch(failWith('Unable to plan the decommission.')));
    await client.startDecommission(pool).catch(failWith('Unable to start the decommission.'));
    this.say({ status: 'success', pool }, `Decommission started successfully for \`${pool}\`.`);
  }
}
