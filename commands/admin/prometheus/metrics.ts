import { loadCluster } from '../../../src/cli/operations/index.js';
import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  Failure,
  metricArguments,
  metricFlags,
  chooseMetrics,
} from '../../../src/cli/framework/index.js';
import { metricsObject } from '../../../src/cli/views/index.js';

export default class AdminPrometheusMetrics extends AdminCommand<typeof AdminPrometheusMetrics> {
  static override summary = "Print the server's Prometheus metrics.";
  static override description = `The output uses the Prometheus text format, or a single JSON array with --json. ${EXIT_HELP}`;
  static override args = { ...metricArguments, target: defaultAlias(['api-version', 'bucket']) };
  static override flags = metricFlags;
  static override examples = [
    {
      description: 'Show the total number of S3 requests.',
      command: '<%= config.bin %> admin prometheus metrics local | grep minio_s3_requests_total',
    },
  ];

  protected override readonly failsOver = false;

  async run(): Promise<void> {
    const [text = '', type] = await this.given();
    const { endpoint } = chooseMetrics(type, this.flags);
    const { admin } = await this.target(text);
    const metrics = await admin.metrics(endpoint, this.signal).catch((error: unknown) => {
      throw new Failure('Unable to list metrics.', error);
    });
    const { parseMetrics } = await loadCluster();
    this.say(metricsObject(parseMetrics(metrics).values()), metrics.trimEnd());
  }
}
