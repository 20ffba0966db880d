import { Flags } from '@oclif/core';
import { AdminCommand, defaultAlias, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';
import { loadJobsView } from '../../../src/cli/views/index.js';

export default class AdminScannerStatus extends AdminCommand<typeof AdminScannerStatus> {
  static override summary = "Show the scanner's activity.";
  static override description =
    'Shows the current scan cycle and the objects scanned by all nodes. On an mts server, `admin jobs status ALIAS ' +
    `scanner\` adds the progress of each erasure set. ${EXIT_HELP}`;
  static override aliases = ['admin:scanner:info'];
  static override args = { target: defaultAlias(['n', 'interval', 'nodes', 'max-paths']) };
  static override flags = {
    n: Flags.integer({ char: 'n', default: 1, min: 0, description: 'number of samples; 0 to continue until Ctrl-C' }),
    interval: Flags.integer({ default: 3, min: 1, description: 'seconds between samples' }),
    nodes: Flags.string({ description: 'show these nodes only: comma-separated HOST:PORT' }),
    'max-paths': Flags.integer({ default: -1, description: 'maximum number of active paths to show; -1 for all' }),
  };
  static override examples = [
    { description: 'Show the scanner once.', command: '<%= config.bin %> admin scanner status local' },
    { description: 'Follow it.', command: '<%= config.bin %> admin scanner status -n 0 local' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const { n: count, interval: intervalSeconds, nodes = '' } = this.flags;
    const client = await this.jobs(alias);
    const { scannerText } = await loadJobsView();
    let seen = 0;
    try {
      for await (const sample of client.scanner({ count, intervalSeconds, nodes }, this.signal)) {
        if (nodes !== '' && (sample.hosts ?? []).length === 0) throw new Error(`No online node matches ${nodes}`);
        this.say(sample, `${seen > 0 ? '\n' : ''}${scannerText(sample, this.flags['max-paths'])}`);
        if (++seen === count) return;
        this.flushOutput();
        await this.outputReady();
      }
    } catch (error) {
      throw new Failure('Unable to fetch scanner metrics.', error);
    }
    throw new Failure('The server closed the metrics stream.');
  }
}
