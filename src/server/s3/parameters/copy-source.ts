/** Parses the `x-amz-copy-source` header. */
import { isStorageError } from '../../../shared/base/index.js';
import { S3Error } from '../errors.js';
import { decodeComponent } from '../request/query.js';
import { header, type RawRequest } from '../request/request.js';
import { checkBucketName, checkKey, namedVersion, trimKey } from './values.js';

export interface SourceVersion {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string | undefined;
}

/** The source of a copy; undefined if the header is missing or invalid. */
export function copySourceOf(request: Pick<RawRequest, 'message'>): SourceVersion | undefined {
  try {
    return parseCopySource(header(request, 'x-amz-copy-source') ?? '');
  } catch (error) {
    if (error instanceof S3Error || isStorageError(error)) return undefined;
    throw error;
  }
}

/** `[/]bucket/key[?versionId=id]`, percent-encoded. @throws S3Error InvalidArgument */
export function parseCopySource(text: string): SourceVersion {
  const mark = text.lastIndexOf('?versionId=');
  const sent = mark < 0 ? text : text.slice(0, mark);
  // If a percent sign starts no escape, as in `100%.txt`, the client did not encode the name. Keep every `%` as it is.
  const path = decodeComponent(/%(?![\da-f]{2})/i.test(sent) ? sent.replaceAll('%', '%25') : sent, false);
  const versionId =
    mark < 0 ? undefined : namedVersion(decodeComponent(text.slice(mark + '?versionId='.length), false));
  const start = path.startsWith('/') ? 1 : 0;
  const slash = path.indexOf('/', start);
  if (slash <= start || slash === path.length - 1) {
    throw new S3Error('InvalidArgument', 'Copy Source must mention the source bucket and key: sourcebucket/sourcekey.');
  }
  const source = { bucket: path.slice(start, slash), key: trimKey(path.slice(slash + 1)), versionId };
  checkBucketName(source.bucket);
  checkKey(source.key);
  return source;
}
