import { Flags } from '@oclif/core';
import { argument, EXIT_HELP, Failure, PoolsCommand } from '../../src/cli/framework/index.js';

export default class ClusterResize extends PoolsCommand<typeof ClusterResize> {
  static override summary = 'Resize a deployment: move it to more, fewer or other drives and nodes.';
  static override description =
    'Shows the capacity and the tolerated failures of both layouts, whether the data fits, and the next step with the ' +
    'arguments for each node. Run it again for the progress. Nothing changes without --start. A resize takes two ' +
    'restarts of all nodes, and MinIO cannot open the drives in between. Until the second restart, naming the previous ' +
    `drives reverses it. The command fails if the plan is refused or the move has failed.\n\n${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    drives: argument('the new drives, as for mts server: absolute paths or URLs', 'list'),
  };
  static override flags = {
    start: Flags.boolean({
      description: 'reserve the new drives; once the server has both layouts, start or resume the move',
    }),
    'allow-lower-tolerance': Flags.boolean({
      description: 'accept a layout that tolerates fewer failed drives or nodes',
    }),
  };
  static override examples = [
    {
      description: 'Show the plan for a move to four drives, or its progress.',
      command: "<%= config.bin %> cluster resize local '/mnt/disk{1...4}/new'",
    },
    {
      description: 'Move to four nodes.',
      command: "<%= config.bin %> cluster resize --start local 'http://node{1...4}:9000/mnt/disk1/new'",
    },
  ];

  async run(): Promise<void> {
    const [alias = '', ...drives] = await this.given();
    const options = { starts: this.flags.start, allowsLowerTolerance: this.flags['allow-lower-tolerance'] };
    const failure = `Unable to ${options.starts ? 'start' : 'plan'} the resize.`;
    const resize = await this.pools(alias, failure, (client) => client.resize(drives, options));
    if (resize.stage === 'done')
      return this.say({ status: 'success', ...resize }, 'The deployment has this layout, and no other.');
    const job = await this.job(alias, resize.jobId);
    const { resizeText } = await this.loadView();
    this.say({ status: 'success', ...resize, job }, await resizeText(resize, job, { ...options, alias, drives }));
    if (resize.problems.length > 0) throw new Failure(`The plan is refused. ${resize.problems.join('. ')}.`);
    if (resize.stage === 'failed') throw new Failure('The move has stopped before its end.');
  }
}
