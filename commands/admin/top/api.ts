import { Flags } from '@oclif/core';
import { loadTop } from '../../../src/cli/operations/index.js';
import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  failWith,
  samplingMs,
  sayRows,
} from '../../../src/cli/framework/index.js';
import { formatCallTime, formatSize } from '../../../src/cli/views/index.js';

export default class AdminTopApi extends AdminCommand<typeof AdminTopApi> {
  static override summary = 'Show the top S3 API calls: counts, errors, latency and traffic.';
  static override description = `Traces the requests to all nodes for a while. For a live view, use the dashboard. ${EXIT_HELP}`;
  static override args = { target: defaultAlias(['duration']) };
  static override flags = { duration: Flags.string({ char: 'd', default: '5s', description: 'time to trace' }) };
  static override examples = [
    { description: 'Summarize one minute.', command: '<%= config.bin %> admin top api --duration 1m local' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const durationMs = samplingMs(this.flags.duration);
    const [{ admin }, { topApis }] = await Promise.all([this.target(target), loadTop()]);
    await sayRows(
      this,
      await topApis(admin, durationMs, this.signal).catch(failWith('Unable to trace the requests.')),
      {
        API: ({ api }) => api,
        Calls: ({ calls }) => String(calls),
        Errors: ({ errors }) => String(errors),
        Mean: ({ meanMs }) => formatCallTime(meanMs),
        Max: ({ maxMs }) => formatCallTime(maxMs),
        Received: ({ receivedBytes }) => formatSize(receivedBytes),
        Sent: ({ sentBytes }) => formatSize(sentBytes),
      },
      `No S3 requests in ${this.flags.duration}.`,
    );
  }
}
