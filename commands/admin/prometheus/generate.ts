import { Flags } from '@oclif/core';
import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  metricArguments,
  metricFlags,
  chooseMetrics,
} from '../../../src/cli/framework/index.js';
import { scrapeObject, scrapeYaml } from '../../../src/cli/views/index.js';

export default class AdminPrometheusGenerate extends AdminCommand<typeof AdminPrometheusGenerate> {
  static override summary = 'Generate a Prometheus scrape configuration.';
  static override description =
    'The bearer token is generated locally from the alias credentials and grants access to metrics only. ' +
    `${EXIT_HELP}`;
  static override args = { ...metricArguments, target: defaultAlias(['public', 'api-version', 'bucket']) };
  static override flags = {
    public: Flags.boolean({ description: 'omit the token, for servers with MINIO_PROMETHEUS_AUTH_TYPE=public' }),
    ...metricFlags,
  };
  static override examples = [
    {
      description: 'Generate a scrape job for cluster metrics.',
      command: '<%= config.bin %> admin prometheus generate local',
    },
    {
      description: 'Generate a scrape job for per-node metrics.',
      command: '<%= config.bin %> admin prometheus generate local node',
    },
  ];

  protected override readonly failsOver = false;

  async run(): Promise<void> {
    const [text = '', type] = await this.given();
    const choice = chooseMetrics(type, this.flags);
    const { admin } = await this.target(text);
    if (!this.flags.public) await admin.s3.refreshCredentials();
    const info = {
      ...choice,
      url: new URL(admin.s3.alias.url),
      token: this.flags.public ? undefined : admin.metricsToken(),
    };
    this.say(scrapeObject(info), scrapeYaml(info));
  }
}
