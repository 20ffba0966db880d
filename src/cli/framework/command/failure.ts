/** Failure output: one sentence on stderr, or mc's error object on stdout. */
import { UsageError } from '../../../shared/base/index.js';
import { ConnectionError, isNodeDown, S3Error } from '../../../shared/client/index.js';

/** What failed, as a sentence, and why. Commands throw it, or report it and continue with the next item. */
export class Failure extends Error {
  override readonly name = 'Failure';
  constructor(message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
  }
}

/** A `catch` handler that wraps the error in a Failure: `await call().catch(failWith('Unable to list.'))`. */
export const failWith =
  (what: string) =>
  (error: unknown): never => {
    throw new Failure(what, error);
  };

/**
 * The Failure for a status request that any node of a cluster could answer. If the alias's node is down, it adds the
 * advice to start that node or to use another one.
 */
export function statusFailure(what: string, error: unknown): Failure {
  if (!isNodeDown(error)) return new Failure(what, error);
  const step = 'Start that node, or point an alias at another node with `mts alias set`';
  return new Failure(what, new ConnectionError(`${error.message}. ${step}`, error.code, error.cause));
}

/** Replaces the server's messages for a missing bucket or object with the wording that mc prints. */
function reasonOf(error: S3Error): { readonly message: string; readonly fields: object } {
  // Admin API errors have no BucketName field; they keep the server's message.
  if (error.code === 'NoSuchBucket' && error.fields.BucketName) {
    return {
      message: `Bucket \`${error.fields.BucketName}\` does not exist.`,
      fields: { Bucket: error.fields.BucketName },
    };
  }
  if (error.code === 'NoSuchKey' || (error.status === 404 && error.code === 'MethodNotAllowed'))
    return { message: 'Object does not exist', fields: {} };
  return { message: error.message, fields: error.fields };
}

interface Described {
  readonly what: string;
  readonly why: string;
  readonly fields: object;
}

/** Starts a sentence with a capital letter, unless its first word is a command, a name or a path. */
const capitalized = (text: string): string =>
  text.replace(/^(?!mts |mc )[a-z](?=[a-z]*[ ,])/, (first) => first.toUpperCase());

function describe(error: unknown): Described {
  const [what, cause] = error instanceof Failure ? [error.message, error.cause] : ['', error];
  if (cause === undefined) return { what, why: '', fields: {} };
  if (cause instanceof S3Error) {
    const { message, fields } = reasonOf(cause);
    return { what, why: message, fields };
  }
  if (cause instanceof UsageError) {
    const hint = capitalized(cause.hint ?? '');
    return what === ''
      ? { what: cause.message, why: hint, fields: {} }
      : { what, why: hint === '' ? cause.message : `${dotted(cause.message)} ${hint}`, fields: {} };
  }
  return {
    what,
    why: fileReason(cause) ?? (cause instanceof Error ? plainWords(cause) : 'unknown reason'),
    fields: {},
  };
}

/** Node's message for a truncated response, "aborted", is unhelpful. */
const plainWords = ({ message }: Error): string =>
  message === 'aborted' ? 'the server closed the connection before the response was complete' : message;

/** Describes file system errors. */
function fileReason(error: unknown): string | undefined {
  const { code, path } = error as { code?: unknown; path?: unknown };
  // These errors come from writes to a file descriptor and have no path, so test for them before the path is required.
  if (code === 'ENOSPC') return 'The disk is full: free some space or inodes';
  if (code === 'EDQUOT') return 'The disk quota is exceeded: free some space or increase the quota';
  if (code === 'EFBIG') return 'The target file exceeds the size limit of its file system or of `ulimit -f`';
  if (typeof path !== 'string') return undefined;
  switch (code) {
    case 'EROFS':
      return `\`${path}\` is on a read-only file system: remount it read-write or use another location`;
    case 'ENOENT':
      if (path.includes('\uFFFD')) return `The name of \`${path}\` is not valid UTF-8, which object names require`;
      return `Requested path \`${path}\` not found`;
    case 'EACCES':
    case 'EPERM':
      return `Insufficient permissions to access this path \`${path}\``;
    default:
      return undefined;
  }
}

/** oclif's parse error on one line, without its pointer to the help. */
export const parserMessage = (error: Error): string =>
  error.message
    .replace(/\nSee more help with.*$/s, '')
    .replace(/^The following errors? occurred:\s*/, '')
    .replace(/:?\s*\n\s*(.)/g, (_all, first: string) => `: ${first.toLowerCase()}`);

const dotted = (text: string): string => (text === '' || /[.!?]$/.test(text) ? text : `${text}.`);

/** What failed and why, as one line of text. For example: "Unable to list folder. Bucket `x` does not exist." */
export function failureSentence(error: unknown): string {
  const { what, why } = describe(error);
  return [dotted(what), dotted(why)].filter((text) => text !== '').join(' ');
}

/** mc's JSON error object. `type` is `fatal` if the command ends, and `error` if only one item failed. */
export function failureObject(error: unknown, type: 'fatal' | 'error'): object {
  const { what, why, fields } = describe(error);
  return { status: 'error', error: { message: what, cause: { message: why, error: fields }, type } };
}
