import { Flags } from '@oclif/core';
import { loadTransfers } from '../src/cli/operations/index.js';
import {
  argument,
  contextOf,
  copyAll,
  copyFlags,
  EXIT_HELP,
  ProgressCommand,
  runOptions,
} from '../src/cli/framework/index.js';
import { UsageError } from '../src/shared/base/index.js';

export default class Mv extends ProgressCommand<typeof Mv> {
  static override summary = 'Move files and objects.';
  static override description =
    'Copies like cp, then removes each source after its copy completes. With -r, a name matches only the object ' +
    `and the folder with exactly that name, never longer names. ${EXIT_HELP}`;
  static override usage = 'mv [FLAGS] SOURCE... TARGET';
  static override examples = [
    '<%= config.bin %> mv report.pdf local/archive/',
    '<%= config.bin %> mv -r local/inbox/ local/archive/2024/',
  ];
  static override args = {
    source: argument('ALIAS/BUCKET/KEY or prefix, or a local path', 'list'),
    target: argument('the destination: ALIAS/BUCKET[/KEY or PREFIX], or a local path'),
  };
  static override flags = {
    ...copyFlags,
    dangerous: Flags.boolean({ description: 'with -r, allow an entire server as the source' }),
  };

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const texts = await this.given();
    const { addressOf, CopyRun, sourceName } = await loadTransfers();
    const { flags } = this;
    const sourceUse = flags.recursive ? 'clear' : 'remove';
    const locations = texts.map((text, index) =>
      this.location(text, index < texts.length - 1 ? sourceUse : 'target', flags.dangerous),
    );
    const target = locations.pop();
    if (!target) return;
    for (const source of locations) {
      const [from, to] = flags.recursive
        ? [await addressOf(source), await addressOf(target)]
        : [sourceName(source), sourceName(target)];
      // Refuse a source and a target that overlap: removing the source could then also remove the copy.
      if (flags.recursive ? from.startsWith(to) || to.startsWith(from) : from === to)
        throw new UsageError(
          `The source ${sourceName(source)} and destination ${sourceName(target)} cannot be subdirectories of each other`,
        );
    }
    const copies = new CopyRun(locations, target, {
      isRecursive: flags.recursive,
      isMove: true,
      ...this.ages(flags),
      filter: await this.nameFilter(),
      isOneFileSystem: flags['one-file-system'],
      signal: this.signal,
    });
    const options = { ...(await runOptions(this, flags, true)), keepsExisting: flags['no-overwrite'] };
    await copyAll(this, 'move', copies, options, await contextOf(this, flags));
  }
}
