import { Flags } from '@oclif/core';
import { UsageError } from '../src/shared/base/index.js';
import { loadTransfers } from '../src/cli/operations/index.js';
import {
  argument,
  contextOf,
  copyAll,
  dryRunFlags,
  EXIT_HELP,
  Failure,
  networkFlags,
  ProgressCommand,
  readKeyFlags,
  runOptions,
  statsFlags,
} from '../src/cli/framework/index.js';

export default class Get extends ProgressCommand<typeof Get> {
  static override summary = 'Download one object.';
  static override description = `Downloads an object to a file. Large objects are downloaded in parallel ranges. ${EXIT_HELP}`;
  static override usage = 'get [FLAGS] SOURCE FILE';
  static override args = { source: argument('ALIAS/BUCKET/KEY'), file: argument('local file or directory') };
  static override examples = ['<%= config.bin %> get local/images/disk.img ./disk.img'];
  static override flags = {
    'version-id': Flags.string({ aliases: ['vid'], description: 'use this object version' }),
    ...readKeyFlags,
    ...dryRunFlags,
    ...statsFlags,
    ...networkFlags,
  };

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const [from = '', file = ''] = await this.given();
    const { CopyRun } = await loadTransfers();
    const [source, target] = [this.location(from, 'source'), this.location(file, 'target')];
    if (source.kind !== 'remote') throw new Failure('Unable to download.', new UsageError('Source is not s3.'));
    if (target.kind !== 'local')
      throw new Failure('Unable to download.', new UsageError(`The target \`${file}\` is not a local path.`));
    const copies = new CopyRun([source], target, {
      isRecursive: false,
      versionId: this.flags['version-id'],
      signal: this.signal,
    });
    await copyAll(this, 'download', copies, await runOptions(this, {}, false), await contextOf(this, this.flags));
  }
}
