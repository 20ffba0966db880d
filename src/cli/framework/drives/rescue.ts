/**
 * Argument parsing for the commands that read drive directories without a server. Their arguments are the drives,
 * followed by a source: the `BUCKET/PREFIX` to read from those drives.
 */
import { stat } from 'node:fs/promises';
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { relativeName } from '../../operations/index.js';
import type { ObjectCommand } from '../objects/object-command.js';

/** A parsed `BUCKET/PREFIX`. An undefined bucket selects all buckets. */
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

/** Throws a UsageError for an invalid bucket name. */
export function rescueSource(text: string): RescueSource {
  const [bucket = '', ...rest] = text.replace(/^\/+/, '').split('/');
  if (bucket === '') return { bucket: undefined, prefix: '' };
  if (bucket.includes('...') || bucket === '..' || bucket === '.')
    throw new UsageError(
      `"${text}" is not a valid bucket`,
      'specify BUCKET/PREFIX as on the server, or / for all buckets',
    );
  return { bucket, prefix: rest.join('/') };
}

/** A predicate that applies the filter flags to names relative to `source`; undefined if there are no filters. */
export async function keyFilter(
  command: ObjectCommand,
  source: RescueSource,
): Promise<((bucket: string, key: string) => boolean) | undefined> {
  const filter = await command.nameFilter();
  const root = { bucket: source.bucket ?? '', key: source.prefix };
  return filter && ((bucket, key) => filter.selects(relativeName(root, bucket, key)));
}

/**
 * Splits the arguments into drives and source. The last argument is a drive if it is the only one, contains a pattern
 * such as `{1...4}`, or is an existing directory other than `/`. The source is then all buckets.
 */
export async function drivesAndSource(
  words: readonly string[],
): Promise<{ readonly drives: readonly string[]; readonly source: RescueSource }> {
  const last = words.at(-1) ?? '';
  const isDrive =
    words.length === 1 ||
    last.includes('{') ||
    (last !== '/' && (await stat(last).catch(() => undefined))?.isDirectory() === true);
  return isDrive
    ? { drives: words, source: { bucket: undefined, prefix: '' } }
    : { drives: words.slice(0, -1), source: rescueSource(last) };
}
