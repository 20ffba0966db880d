import { setTimeout as sleep } from 'node:timers/promises';
import { plural, sanitize } from '../../src/shared/base/index.js';
import type { BatchStatus } from '../../src/shared/client/index.js';
import { AdminCommand, batchArguments, batchStatusOf, EXIT, failWith } from '../../src/cli/framework/index.js';
import { formatSize } from '../../src/cli/views/index.js';

const POLL_MS = 1000;

export default class BatchJobStatus extends AdminCommand<typeof BatchJobStatus> {
  static override summary = 'Follow a batch job until it ends.';
  static override description =
    'Prints a line whenever the progress changes. Ctrl-C does not stop the job. Exit code 0 if the job completed, ' +
    'and 1 if it failed, was canceled or does not exist.';
  static override args = batchArguments;
  static override examples = [
    { description: 'Wait for a job.', command: '<%= config.bin %> batch status local expire-1f6c0a93b2d47e85' },
  ];

  async run(): Promise<void> {
    const [target = '', id = ''] = await this.given();
    const calls = await this.batch(target);
    const failure = failWith('Unable to look up the job status.');
    for (let last = ''; ; await sleep(POLL_MS, undefined, { signal: this.signal })) {
      const report = await batchStatusOf(calls, id).catch(failure);
      if (report === undefined) {
        await calls.describe(id).catch(failure);
        continue;
      }
      const { LastMetric: metric, error, failures } = report;
      const status = metric.failed ? 'failed' : metric.complete ? 'complete' : 'in-progress';
      const text = statusText(report, status);
      if (text !== last)
        this.say({ status, metric, ...(metric.failed && { error: error || undefined, failures }) }, text);
      last = text;
      if (metric.failed) process.exitCode = EXIT.failed;
      if (status !== 'in-progress') return;
    }
  }
}

function statusText({ LastMetric: metric, state, error, failures = [] }: BatchStatus, status: string): string {
  const counts = metric.replicate ?? metric.rotation ?? metric.expired;
  const { objects = 0, objectsFailed = 0, deleteMarkers = 0, deleteMarkersFailed = 0, bytesTransferred } = counts ?? {};
  const parts = [
    plural(objects, 'object'),
    ...(deleteMarkers > 0 ? [plural(deleteMarkers, 'delete marker')] : []),
    ...(bytesTransferred === undefined ? [] : [formatSize(bytesTransferred)]),
    `${objectsFailed + deleteMarkersFailed} failed`,
  ];
  const items = metric.failed
    ? failures.map(({ key, versionId = 'null', reason }) => `  ${key} (${versionId}): ${reason}`)
    : [];
  return [
    `${metric.jobID} ${state === 'canceled' ? state : status}: ${parts.join(', ')}`,
    ...(error ? [`  ${error}`] : []),
    ...items,
  ]
    .map((line) => sanitize(line))
    .join('\n');
}
