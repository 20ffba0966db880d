import { sanitize } from '../../../src/shared/base/index.js';
import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { renderTable } from '../../../src/cli/views/index.js';

const SECTIONS = { s3: 'S3', minio: 'MinIO', azure: 'Azure', gcs: 'GCS' } as const;

export default class IlmTierList extends AdminCommand<typeof IlmTierList> {
  static override summary = 'List the remote tiers.';
  static override description = `Secret keys are not shown. ${EXIT_HELP}`;
  static override aliases = ['ilm:tier:ls'];
  static override args = { target: defaultAlias() };
  static override examples = [{ description: 'List all tiers.', command: '<%= config.bin %> ilm tier ls local' }];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const tiers = await (await this.tiers(target)).list().catch(failWith('Unable to list the remote tiers.'));
    const rows = tiers.map((tier) => {
      const { Endpoint, Bucket, Prefix, Region, StorageClass } =
        tier[SECTIONS[tier.Type as keyof typeof SECTIONS]] ?? {};
      return [tier.Name, tier.Type, Endpoint, Bucket, Prefix, Region, StorageClass].map((cell) =>
        sanitize(cell || '-'),
      );
    });
    const head = ['Name', 'Type', 'Endpoint', 'Bucket', 'Prefix', 'Region', 'Storage-Class'];
    this.say(
      { status: 'success', tiers },
      rows.length === 0 ? 'No remote tiers configured' : await renderTable(head, rows),
    );
  }
}
