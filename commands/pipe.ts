import { Flags } from '@oclif/core';
import { contentTypeOf, parseSize, UsageError } from '../src/shared/base/index.js';
import { loadTransfers, type Location } from '../src/cli/operations/index.js';
import {
  argument,
  contextOf,
  copyFlags,
  dryRunFlags,
  encryptionFlags,
  EXIT_HELP,
  Failure,
  networkFlags,
  ProgressCommand,
  runOptions,
  untilDone,
} from '../src/cli/framework/index.js';

export default class Pipe extends ProgressCommand<typeof Pipe> {
  static override summary = 'Upload standard input as an object.';
  static override description =
    'Reads standard input until end of file and stores it as an object or a file. Nothing is stored if reading ' +
    `the input fails or you press Ctrl-C. Empty input does not replace an object or file that has content. ${EXIT_HELP}`;
  static override usage = 'pipe [FLAGS] TARGET';
  static override args = { target: argument('ALIAS/BUCKET/KEY, or a local file') };
  static override examples = ['tar c photos | <%= config.bin %> pipe local/backups/photos.tar'];
  static override flags = {
    attr: copyFlags.attr,
    tags: copyFlags.tags,
    'storage-class': copyFlags['storage-class'],
    checksum: copyFlags.checksum,
    ...encryptionFlags,
    concurrent: Flags.integer({
      default: 4,
      min: 1,
      max: 64,
      description: 'number of parts to buffer in memory and upload concurrently',
    }),
    'part-size': Flags.string({ description: 'size of each part [default: 16MiB, increasing after 78 GiB of input]' }),
    ...dryRunFlags,
    ...networkFlags,
  };

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const target = this.location(text, 'target');
    const size = await untilDone(this, this.#store(target)).catch((error: unknown) => {
      if (!(error instanceof UsageError) && !this.signal.aborted)
        this.warnOnce(
          'No partial object or file was stored. Standard input cannot be resumed, so run the whole pipeline again.',
        );
      throw new Failure('Unable to write to one or more targets.', error);
    });
    if (this.isDryRun) return this.sayWouldChange('Writing', text, { sizeBytes: size });
    this.say({ status: 'success', target: text, size }, `${size} bytes -> \`${text}\``);
  }

  async #store(target: Location): Promise<number> {
    const { changedHeaders, copyFromInput, copyToStream, permitEmptyInput, PART_SIZE_DEFAULT, PART_SIZE_MIN } =
      await loadTransfers();
    const { 'part-size': partSize, concurrent } = this.flags;
    if (target.kind === 'remote' && (target.bucket === '' || target.key === ''))
      throw new UsageError('Object name cannot be empty.');
    if (target.kind === 'remote' && target.key.endsWith('/'))
      throw new UsageError('Object name contains unsupported characters: it ends with a slash.');
    const partSizeBytes = partSize === undefined ? PART_SIZE_DEFAULT : parseSize(partSize, '--part-size');
    if (partSizeBytes < PART_SIZE_MIN)
      throw new UsageError('A part cannot be smaller than 5 MiB.', 'Use a larger --part-size.');
    const run = await runOptions(this, this.flags, false);
    const headers = {
      'content-type': contentTypeOf(target.text),
      ...changedHeaders(run),
    };
    const options = { headers, bufferCount: concurrent, hasFixedParts: partSize !== undefined };
    const context = await contextOf(this, this.flags, { partSizeBytes });
    if (run.dryRun === undefined) return copyFromInput(target, options, context);
    await run.dryRun.checkTarget(target);
    let size = 0;
    await copyToStream(undefined, {}, ({ length }) => Promise.resolve(void (size += length)), context);
    if (size === 0) await permitEmptyInput(target, this.signal);
    return size;
  }
}
