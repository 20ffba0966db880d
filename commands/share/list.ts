import { UsageError } from '../../src/shared/base/index.js';
import { ShareLinks, timeLeftMs } from '../../src/cli/operations/index.js';
import { argument, EXIT_HELP, MtsCommand } from '../../src/cli/framework/index.js';
import { shareBlock, shareObject } from '../../src/cli/views/index.js';

export default class ShareList extends MtsCommand<typeof ShareList> {
  static override summary = 'List presigned URLs that have not expired.';
  static override description = `Lists only URLs that were generated with the current configuration directory. ${EXIT_HELP}`;
  static override hiddenAliases = ['share:ls'];
  static override args = { kind: argument('download or upload') };
  static override examples = [
    { description: 'List presigned download URLs.', command: '<%= config.bin %> share list download' },
  ];

  async run(): Promise<void> {
    const [kind = ''] = await this.given();
    if (kind !== 'download' && kind !== 'upload')
      throw new UsageError(`\`${kind}\` is not a valid share type.`, 'Valid values: download, upload.');
    for (const link of new ShareLinks(this.session.aliases.dir, kind).list(Date.now())) {
      const leftMs = timeLeftMs(link, Date.now());
      this.say(shareObject(link, leftMs), shareBlock(link, leftMs));
    }
    this.sayIfEmpty('No presigned URLs.');
  }
}
