import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadShare, ShareLinks } from '../../src/cli/operations/index.js';
import { EXIT_HELP, Failure, MtsCommand, targetArguments } from '../../src/cli/framework/index.js';
import { shareBlock, shareObject } from '../../src/cli/views/index.js';

export default class ShareUpload extends MtsCommand<typeof ShareUpload> {
  static override summary = 'Generate presigned curl commands for uploading without credentials.';
  static override description = `A presigned command is valid for at most 7 days and appears in \`share list\` until it expires. ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    recursive: Flags.boolean({ char: 'r', description: 'allow uploads to any key under the prefix' }),
    expire: Flags.string({ char: 'E', description: 'validity period, at most 7d', default: '168h' }),
    'content-type': Flags.string({ char: 'T', description: 'allow only this content type' }),
  };
  static override examples = [
    {
      description: 'Allow uploads under a prefix.',
      command: '<%= config.bin %> share upload -r local/inbox/from-ann/',
    },
  ];

  async run(): Promise<void> {
    const targets = await this.given();
    const { parseExpiry, shareUpload } = await loadShare();
    const { recursive: isPrefix, expire, 'content-type': contentType } = this.flags;
    const expiryMs = parseExpiry(expire);
    const links = new ShareLinks(this.session.aliases.dir, 'upload');
    for (const target of targets) {
      const location = this.location(target, 'target');
      if (location.kind === 'local' || location.bucket === '')
        throw new Failure(`Unable to share \`${target}\`.`, new Error('Specify a bucket as ALIAS/BUCKET'));
      if (!isPrefix && (location.key === '' || location.key.endsWith('/')))
        throw new UsageError('Use --recursive flag to generate curl command for prefixes.');
      await location.s3.locationOf(location.bucket).catch((error: unknown) => {
        throw new Failure(`Unable to share \`${target}\`.`, error);
      });
      const link = shareUpload(
        location.s3,
        { bucket: location.bucket, key: location.key, isPrefix, contentType },
        expiryMs,
      );
      links.add([link], Date.now());
      this.say(shareObject(link, link.expiryMs), shareBlock(link, link.expiryMs));
    }
  }
}
