import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import { argument, EXIT_HELP, failWith, ReplicationCommand } from '../../../src/cli/framework/index.js';

export default class AdminReplicateAdd extends ReplicationCommand<typeof AdminReplicateAdd> {
  static override summary = 'Set up site replication, or add sites to it.';
  static override description =
    'List all sites, including the existing ones. Only the first may have buckets. The sites reach each other ' +
    `at the URLs of these aliases, and take their names. ${EXIT_HELP}`;
  static override args = { aliases: argument('ALIAS1 ALIAS2 [ALIAS3...]', 'list') };
  static override flags = {
    'replicate-ilm-expiry': Flags.boolean({ description: 'also replicate lifecycle expiration rules' }),
    force: Flags.boolean({
      description:
        'merge sites that already have buckets; the first site must run mts, and a site that it has removed gets the deletions since then',
    }),
  };
  static override examples = [
    { description: 'Replicate two sites.', command: '<%= config.bin %> admin replicate add berlin paris' },
  ];

  async run(): Promise<void> {
    const clients = await Promise.all((await this.given(2)).map((alias) => this.site(alias)));
    const sites = clients.map(
      ({
        s3: {
          alias: { name, url, accessKey, secretKey, sessionToken, credentialProvider },
        },
      }) => {
        if (sessionToken !== undefined)
          throw new UsageError(`The alias ${name} has temporary credentials.`, 'Use those of an administrator.');
        if (credentialProvider !== undefined)
          throw new UsageError(`The alias ${name} has no stored credentials.`, "Use an administrator's access key.");
        return { name, endpoints: new URL(url).origin, accessKey, secretKey };
      },
    );
    const options = { replicateILMExpiry: this.flags['replicate-ilm-expiry'], force: this.flags.force };
    const result = await clients[0]?.addSites(sites, options).catch(failWith('Unable to add sites for replication.'));
    if (result !== undefined) this.sayResult(result, result.success === true && !result.initialSyncErrorMessage);
  }
}
