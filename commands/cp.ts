import { Flags } from '@oclif/core';
import { loadObjectLock, loadTransfers } from '../src/cli/operations/index.js';
import {
  argument,
  contextOf,
  copyAll,
  copyFlags,
  EXIT_HELP,
  linkFlags,
  ProgressCommand,
  runOptions,
} from '../src/cli/framework/index.js';

export default class Cp extends ProgressCommand<typeof Cp> {
  static override summary = 'Copy files and objects.';
  static override description =
    'Copies between the local file system and servers, or between servers. If the target ends with a slash or is ' +
    'an existing directory or prefix, the source names are kept. In a recursive copy, a source that ends with a ' +
    'slash means its contents. Large objects are transferred in parallel parts. To resume an interrupted large ' +
    'object, run the same command again; --no-overwrite skips the objects that are complete. An ordinary user ' +
    "who overwrites another user's file becomes its owner. " +
    EXIT_HELP;
  static override usage = 'cp [FLAGS] SOURCE... TARGET';
  static override examples = [
    '<%= config.bin %> cp photo.jpg local/album/',
    '<%= config.bin %> cp -r local/album/2024/ ./backup/',
    '<%= config.bin %> cp --attr "Cache-Control=max-age=90;artist=Unknown" --tags "a=b" song.mp3 local/music/',
    '<%= config.bin %> cp -r --rewind 7d local/album/ ./album-last-week/',
  ];
  static override args = {
    source: argument('ALIAS/BUCKET/KEY or prefix, or a local path', 'list'),
    target: argument('the destination: ALIAS/BUCKET[/KEY or PREFIX], or a local path'),
  };
  static override flags = {
    ...copyFlags,
    rewind: Flags.string({
      description: 'copy objects as they were at this point in time, e.g. 7d or 2024.05.01T10:00',
    }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'use this object version' }),
    'retention-mode': Flags.string({ description: 'retention mode for the new objects: governance or compliance' }),
    'retention-duration': Flags.string({ description: 'retention period, e.g. 30d or 1y' }),
    'legal-hold': Flags.string({ description: 'legal hold status for the new objects: on or off' }),
    ...linkFlags,
  };

  protected override readonly filterUse = 'copy';
  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const texts = await this.given();
    const { CopyRun } = await loadTransfers();
    const { flags } = this;
    const locations = texts.map((text, index) => this.location(text, index < texts.length - 1 ? 'source' : 'target'));
    const target = locations.pop();
    if (!target) return;
    const copies = new CopyRun(locations, target, {
      isRecursive: flags.recursive,
      versionId: flags['version-id'],
      rewindMs: this.rewindMs(flags.rewind),
      ...this.ages(flags),
      filter: await this.nameFilter(),
      followsLinks: flags['copy-links'],
      isOneFileSystem: flags['one-file-system'],
      signal: this.signal,
    });
    const lock = await this.#lockHeaders();
    const options = { ...(await runOptions(this, flags, false)), keepsExisting: flags['no-overwrite'] };
    await copyAll(
      this,
      'copy',
      copies,
      { ...options, metadata: { ...options.metadata, ...lock } },
      await contextOf(this, flags),
    );
  }

  async #lockHeaders(): Promise<Record<string, string>> {
    const { 'retention-mode': mode, 'retention-duration': duration, 'legal-hold': hold } = this.flags;
    if (mode === undefined && duration === undefined && hold === undefined) return {};
    return (await loadObjectLock()).lockHeaders(mode, duration, hold, Date.now());
  }
}
