import { Flags } from '@oclif/core';
import { contentTypeOf, UsageError } from '../src/base/index.js';
import { loadTransfers, type Location } from '../src/operations/index.js';
import { argument, copyFlags, encryptionFlags, EXIT_HELP, Failure, TransferCommand } from '../src/view/index.js';

/** The default initial part size. Parts grow with the input. */
const PART_SIZE = 16 * 1024 * 1024;

export default class Pipe extends TransferCommand<typeof Pipe> {
  static override summary = 'Upload standard input as an object.';
  static override description =
    'Reads standard input until end of file and stores it as an object or a file. Nothing is stored if reading ' +
    `the input fails or you press Ctrl-C. ${EXIT_HELP}`;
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
    'part-size': Flags.string({ description: 'size of each part [default: 16MiB, increasing with the input size]' }),
  };

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const target = this.location(text, 'target');
    const size = await this.untilDone(this.#store(target)).catch((error: unknown) => {
      throw new Failure('Unable to write to one or more targets.', error);
    });
    this.say({ status: 'success', target: text, size }, `${size} bytes -> \`${text}\``);
  }

  async #store(target: Location): Promise<number> {
    const { parseAttributes, parseSize, parseTags, pipeToFile, pipeToObject } = await loadTransfers();
    const { flags } = this;
    const context = { ...(await this.context(flags)), onBytes: () => {} };
    this.signal.addEventListener('abort', () => void process.stdin.destroy());
    if (target.kind === 'local') return pipeToFile(process.stdin, target.text, context);
    if (target.bucket === '' || target.key === '') throw new UsageError('Object name cannot be empty.');
    if (target.key.endsWith('/'))
      throw new UsageError('Object name contains unsupported characters: it ends with a slash.');
    const tags = parseTags(flags.tags);
    const partSizeBytes = flags['part-size'] === undefined ? PART_SIZE : parseSize(flags['part-size'], '--part-size');
    if (partSizeBytes < 5 * 1024 * 1024)
      throw new UsageError('A part cannot be smaller than 5 MiB.', 'Use a larger --part-size.');
    return pipeToObject(
      process.stdin,
      target,
      {
        partSizeBytes,
        isGrowing: flags['part-size'] === undefined,
        parallel: flags.concurrent,
        headers: {
          'content-type': contentTypeOf(target.key),
          ...(tags === undefined ? {} : { 'x-amz-tagging': tags }),
          ...(flags['storage-class'] === undefined ? {} : { 'x-amz-storage-class': flags['storage-class'] }),
          ...parseAttributes(flags.attr),
        },
      },
      context,
    );
  }
}
