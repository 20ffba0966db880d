import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../src/shared/base/index.js';
import { loadTransfers } from '../src/cli/operations/index.js';
import {
  argument,
  contextOf,
  copyAll,
  dryRunFlags,
  encryptionFlags,
  EXIT_HELP,
  Failure,
  networkFlags,
  ProgressCommand,
  runOptions,
  statsFlags,
  writeFlags,
} from '../src/cli/framework/index.js';

export default class Put extends ProgressCommand<typeof Put> {
  static override summary = 'Upload one file.';
  static override description = `Uploads a file, with control over the part size and concurrency of the multipart upload. ${EXIT_HELP}`;
  static override usage = 'put [FLAGS] FILE TARGET';
  static override args = { file: argument('local file'), target: argument('ALIAS/BUCKET[/KEY]') };
  static override examples = [
    '<%= config.bin %> put disk.img local/images/',
    '<%= config.bin %> put -s 64MiB -P 8 disk.img local/images/disk.img',
  ];
  static override flags = {
    'storage-class': writeFlags['storage-class'],
    checksum: writeFlags.checksum,
    'disable-multipart': writeFlags['disable-multipart'],
    ...encryptionFlags,
    ...dryRunFlags,
    ...statsFlags,
    parallel: Flags.integer({
      char: 'P',
      default: 4,
      min: 1,
      max: 64,
      description: 'number of parts to upload concurrently',
    }),
    'part-size': Flags.string({ char: 's', default: '16MiB', description: 'size of each part, at least 5MiB' }),
    ...networkFlags,
  };

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const [file = '', to = ''] = await this.given();
    const { PART_SIZE_MIN, CopyRun } = await loadTransfers();
    const { flags } = this;
    const [source, target] = [this.location(file, 'source'), this.location(to, 'target')];
    if (source.kind !== 'local')
      throw new Failure('Unable to upload.', new UsageError(`The source \`${file}\` is not a local file.`));
    if (target.kind !== 'remote') throw new Failure('Unable to upload.', new UsageError('Target is not s3.'));
    const partSizeBytes = parseSize(flags['part-size'], '--part-size');
    if (partSizeBytes < PART_SIZE_MIN)
      throw new UsageError('A part cannot be smaller than 5 MiB.', 'Use a larger --part-size.');
    const copies = new CopyRun([source], target, { isRecursive: false, signal: this.signal });
    const context = await contextOf(this, flags, { partSizeBytes, partParallel: flags.parallel });
    await copyAll(this, 'upload', copies, await runOptions(this, flags, false), context);
  }
}
