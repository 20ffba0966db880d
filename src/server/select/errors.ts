import { shortened } from '../../shared/base/index.js';

/** Each is an S3 error code. */
export type SelectErrorCode =
  | 'AmbiguousFieldName'
  | 'EvaluatorInvalidArguments'
  | 'IntegerOverflow'
  | 'InvalidTextEncoding'
  | 'MissingHeaders'
  | 'OverMaxParquetBlockSize'
  | 'OverMaxQueryMemory'
  | 'OverMaxRecordSize'
  | 'ParseUnexpectedToken'
  | 'RequestTimeout'
  | 'SlowDown'
  | 'UnsupportedScanRangeInput'
  | 'UnsupportedSqlStructure';

/** A query that cannot be answered. The message is meant for the client. */
export class SelectError extends Error {
  override readonly name = 'SelectError';

  constructor(
    readonly code: SelectErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** Throws the error for an object whose content is malformed or does not fit the SQL expression. */
export function invalidData(message: string): never {
  throw new SelectError('EvaluatorInvalidArguments', message);
}

/** A user's text, quoted for an error message. */
export const quoted = (text: string): string => JSON.stringify(shortened(text));

export const outOfMemory = (): SelectError =>
  new SelectError('OverMaxQueryMemory', 'The query exceeds the memory limit; select fewer fields or smaller records');
