/** SFTP paths: `/BUCKET/KEY`. Every session starts in `/`. */
import { posix } from 'node:path';
import { LIMITS } from '../limits.js';
import { SftpError } from '../status.js';

export interface Path {
  /** Absolute, and without `.`, `..` or a trailing slash. */
  readonly text: string;
  /** Empty for the root. */
  readonly bucket: string;
  /** Empty for a bucket. */
  readonly key: string;
  readonly hasTrailingSlash: boolean;
}

export function parsePath(sent: string): Path {
  if (Buffer.byteLength(sent) > LIMITS.pathBytes || sent.includes('\0'))
    throw new SftpError('failure', `A path must not exceed ${LIMITS.pathBytes} bytes or contain a null character.`);
  const text = posix.resolve('/', sent);
  const [, bucket = '', ...names] = text.split('/');
  return { text, bucket, key: names.join('/'), hasTrailingSlash: sent.endsWith('/') };
}

export const parentOf = ({ text }: Path): Path => parsePath(posix.dirname(text));

/** The prefix of a directory's objects. It is also the key of the empty object that marks the directory. */
export const prefixOf = ({ key }: Path): string => key && `${key}/`;

/** Throws unless the path can name a file. Without a key, the S3 request would act on the bucket itself. */
export function requireFileName({ text, key, hasTrailingSlash }: Path): void {
  if (key === '' || hasTrailingSlash)
    throw new SftpError('failure', `${text} is not a file name; files are in buckets, as /BUCKET/NAME.`);
}
