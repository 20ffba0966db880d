import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import {
  kindOf,
  list,
  loadShare,
  relativeName,
  ShareLinks,
  type Listed,
  type RemoteLocation,
  type ShareLink,
} from '../../src/cli/operations/index.js';
import { EXIT_HELP, Failure, filterFlags, ObjectCommand, targetArguments } from '../../src/cli/framework/index.js';
import { shareBlock, shareObject } from '../../src/cli/views/index.js';

export default class ShareDownload extends ObjectCommand<typeof ShareDownload> {
  static override summary = 'Generate presigned URLs for downloading objects.';
  static override description = `A presigned URL is valid for at most 7 days and appears in \`share list\` until it expires. ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    recursive: Flags.boolean({ char: 'r', description: 'share all objects under a prefix' }),
    expire: Flags.string({ char: 'E', description: 'validity period, at most 7d', default: '168h' }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'share this object version' }),
    ...filterFlags,
  };
  static override examples = [
    {
      description: 'Share an object for an hour.',
      command: '<%= config.bin %> share download -E 1h local/photos/cat.jpg',
    },
  ];

  protected override readonly filterUse = 'copy';

  async run(): Promise<void> {
    const targets = await this.given();
    const { parseExpiry, shareDownload } = await loadShare();
    const expiryMs = parseExpiry(this.flags.expire);
    const links = new ShareLinks(this.session.aliases.dir, 'download');
    // Collect the URLs for `share list` and save them at the end, because each save rewrites the whole file.
    const created: ShareLink[] = [];
    const save = (): void => {
      if (created.length > 0) links.add(created.splice(0), Date.now());
    };
    this.onInterrupt(() => Promise.resolve().then(save));
    try {
      for (const target of targets) {
        const location = this.location(target, 'source');
        if (location.kind === 'local')
          throw new Failure(`Unable to share \`${target}\`.`, new Error('Local files cannot be shared'));
        await location.s3.refreshCredentials();
        if (location.bucket !== '') await location.s3.locationOf(location.bucket).catch(() => undefined);
        for await (const { bucket, key } of this.#objects(location)) {
          const link = shareDownload(location.s3, { bucket, key, versionId: this.flags['version-id'] }, expiryMs);
          created.push(link);
          this.say(shareObject(link, link.expiryMs), shareBlock(link, link.expiryMs));
        }
      }
    } finally {
      save();
    }
  }

  async *#objects(location: RemoteLocation): AsyncGenerator<Pick<Listed, 'bucket' | 'key'>> {
    const { recursive, 'version-id': versionId } = this.flags;
    const filter = await this.recursiveFilter();
    if (versionId !== undefined) {
      if (recursive || location.key === '')
        throw new UsageError('--version-id applies to a single object.', 'Specify an object, without --recursive.');
      yield location;
      return;
    }
    const kind = await kindOf(location, this.signal).catch((error: unknown) => {
      throw new Failure(`Unable to stat \`${location.text}\`.`, error);
    });
    if (kind === 'nothing')
      throw new Failure(`Unable to stat \`${location.text}\`.`, new Error('Object does not exist'));
    if (kind === 'file') {
      if (filter?.selects(relativeName(location, location.bucket, location.key)) !== false) yield location;
      return;
    }
    if (!recursive && !location.text.endsWith('/'))
      throw new Failure(`\`${location.text}\` is a folder. Use --recursive to share its contents.`);
    const inside =
      location.key === '' || location.key.endsWith('/') ? location : { ...location, key: `${location.key}/` };
    for await (const entry of list(inside, { isRecursive: recursive, filter, signal: this.signal })) {
      if (entry.type === 'file') yield entry;
    }
  }
}
