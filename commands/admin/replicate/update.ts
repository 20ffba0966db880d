import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  parseBandwidth,
  saySitesResult,
  siteAdmin,
} from '../../../src/cli/framework/index.js';
import { requireJoinable } from '../../../src/shared/client/index.js';

export default class AdminReplicateUpdate extends AdminCommand<typeof AdminReplicateUpdate> {
  static override summary = 'Change the endpoint or the settings of a site in a site replication.';
  static override description =
    'The endpoint changes on all sites. Mode and bandwidth apply to what ALIAS sends to that site. ' + EXIT_HELP;
  static override hiddenAliases = ['admin:replicate:edit'];
  static override args = { alias: argument('ALIAS') };
  static override flags = {
    'deployment-id': Flags.string({ description: 'the site to change, as shown by `admin replicate info`' }),
    endpoint: Flags.string({ description: 'new URL of the site' }),
    mode: Flags.string({ options: ['sync', 'async'], description: 'whether writes wait for their replication' }),
    sync: Flags.string({
      options: ['enable', 'disable'],
      hidden: true,
      exclusive: ['mode'],
      description: 'former name of --mode',
    }),
    'bucket-bandwidth': Flags.string({ description: 'default limit per bucket and second, e.g. 100MiB; 0 for none' }),
    'enable-ilm-expiry-replication': Flags.boolean({ description: 'replicate lifecycle expiration rules' }),
    'disable-ilm-expiry-replication': Flags.boolean({ description: 'stop replicating lifecycle expiration rules' }),
    'clear-saved': Flags.boolean({
      exclusive: [
        'deployment-id',
        'endpoint',
        'mode',
        'sync',
        'bucket-bandwidth',
        'enable-ilm-expiry-replication',
        'disable-ilm-expiry-replication',
      ],
      description: 'clear the changes that ALIAS has saved after a forced promotion, which `status` lists',
    }),
  };
  static override examples = [
    {
      description: 'Change the address of a site.',
      command:
        '<%= config.bin %> admin replicate update berlin --deployment-id c1758167-4426-454f-9aae-5c3dfdf6df64 --endpoint https://paris.example.com:9000',
    },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const admin = await siteAdmin(this, alias);
    if (this.flags['clear-saved'])
      return saySitesResult(
        this,
        await admin.clearSavedChanges().catch(failWith('Unable to clear the saved changes.')),
        true,
      );
    const { 'deployment-id': deploymentID = '', endpoint = '', mode, 'bucket-bandwidth': bandwidth } = this.flags;
    const { 'enable-ilm-expiry-replication': enables, 'disable-ilm-expiry-replication': disables } = this.flags;
    const sync = mode === undefined ? (this.flags.sync ?? '') : mode === 'sync' ? 'enable' : 'disable';
    const changesSite = endpoint !== '' || sync !== '' || bandwidth !== undefined;
    if (enables && disables) throw new UsageError('Expiration rules cannot be both enabled and disabled.');
    if (!changesSite && enables === disables)
      throw new UsageError('Nothing to change.', 'See `mts admin replicate update --help`.');
    if (changesSite !== (deploymentID !== ''))
      throw new UsageError('--deployment-id must be used together with --endpoint, --mode or --bucket-bandwidth.');
    const defaultbandwidth = {
      bandwidthLimitPerBucket: parseBandwidth(bandwidth ?? '0', '--bucket-bandwidth'),
      set: bandwidth !== undefined,
    };
    if (enables) await requireJoinable(admin.s3, { replicatesExpiry: true });
    const result = await admin
      .editSite({ deploymentID, endpoint, sync, defaultbandwidth }, enables === disables ? undefined : enables)
      .catch(failWith('Unable to update the site.'));
    saySitesResult(this, result, result.success === true);
  }
}
