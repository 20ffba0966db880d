import { Flags } from '@oclif/core';
import {
  AdminCommand,
  EXIT_HELP,
  scrapeObject,
  scrapeYaml,
  metricArguments,
  parseMetricKind,
} from '../../../src/view/index.js';

export default class AdminPrometheusGenerate extends AdminCommand<typeof AdminPrometheusGenerate> {
  static override summary = 'Generate a Prometheus scrape configuration.';
  static override description =
    'The bearer token is generated locally from the alias credentials and grants access to metrics only. ' +
    `${EXIT_HELP}`;
  static override args = metricArguments;
  static override flags = {
    public: Flags.boolean({ description: 'omit the token, for servers with MINIO_PROMETHEUS_AUTH_TYPE=public' }),
    'api-version': Flags.string({ options: ['v2'], default: 'v2', description: 'metrics API version' }),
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

  async run(): Promise<void> {
    const [text = '', name = 'cluster'] = await this.given(1, 2);
    const kind = parseMetricKind(name);
    const { admin } = await this.target(text);
    const facts = {
      kind,
      url: new URL(admin.s3.alias.url),
      token: this.flags.public ? undefined : admin.metricsToken(),
    };
    this.say(scrapeObject(facts), scrapeYaml(facts));
  }
}
