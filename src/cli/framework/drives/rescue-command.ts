/** The base of commands that work on drive directories: the drive arguments and the source that follows them. */
import { stat } from 'node:fs/promises';
import { Flags, type Command } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { relativeName } from '../../operations/index.js';
import { ProgressCommand } from '../progress/progress-command.js';

/** `bucket/prefix`; no bucket stands for all. */
export interface RescueSource {
  readonly bucket: string | undefined;
  readonly prefix: string;
}

/** Flags of commands that read object data. */
export const rescueKeyFlags = {
  'enc-c': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description:
      'SSE-C key, in base64 or as 64 hexadecimal digits; the environment variable MC_ENC_C accepts a ' +
      'comma-separated list',
    helpValue: 'BUCKET/PREFIX=KEY',
  }),
};

export abstract class RescueCommand<T extends typeof Command> extends ProgressCommand<T> {
  /** Throws a UsageError for an invalid bucket name. */
  protected source(text: string): RescueSource {
    const [bucket = '', ...rest] = text.replace(/^\/+/, '').split('/');
    if (bucket === '') return { bucket: undefined, prefix: '' };
    if (bucket.includes('...') || bucket === '..' || bucket === '.')
      throw new UsageError(
        `"${text}" is not a valid bucket`,
        'specify BUCKET/PREFIX as on the server, or / for all buckets',
      );
    return { bucket, prefix: rest.join('/') };
  }

  /** The filter flags, applied to the keys below `source`. */
  protected async keyFilter(source: RescueSource): Promise<((bucket: string, key: string) => boolean) | undefined> {
    const filter = await this.nameFilter();
    const root = { bucket: source.bucket ?? '', key: source.prefix };
    return filter && ((bucket, key) => filter.selects(relativeName(root, bucket, key)));
  }

  /** The drives, and the last argument as the source if it is not a directory. */
  protected async drivesAndSource(
    words: readonly string[],
  ): Promise<{ readonly drives: readonly string[]; readonly source: RescueSource }> {
    const last = words.at(-1) ?? '';
    const isDrive =
      words.length === 1 ||
      last.includes('{') ||
      (last !== '/' && (await stat(last).catch(() => undefined))?.isDirectory() === true);
    return isDrive
      ? { drives: words, source: { bucket: undefined, prefix: '' } }
      : { drives: words.slice(0, -1), source: this.source(last) };
  }
}
