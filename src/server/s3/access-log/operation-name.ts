/** Operation names in AWS access logs, which log analyzers expect: `REST.GET.OBJECT`, `REST.PUT.LIFECYCLE`. */
import { operations, type OperationName } from '../operations.js';

/** Resource names by query parameter; all others are derived from the parameter's name. */
const OF_PARAMETER: Readonly<Record<string, string>> = {
  logging: 'LOGGING_STATUS',
  'object-lock': 'OBJECT_LOCK_CONFIGURATION',
  partNumber: 'PART',
  policy: 'BUCKETPOLICY',
  uploadId: 'UPLOAD',
  versions: 'BUCKETVERSIONS',
  delete: 'MULTI_OBJECT_DELETE',
};

const NAMES = new Map<OperationName, string>(
  operations.map(({ level, method, query: [parameter] = [], operation }) => {
    const resource =
      parameter === undefined
        ? level.toUpperCase()
        : (OF_PARAMETER[parameter] ?? parameter.replace(/[A-Z]/g, '_$&').replace('-', '_').toUpperCase());
    const isTags = level === 'object' && parameter === 'tagging';
    return [operation, `REST.${method}.${isTags ? 'OBJECT_TAGGING' : resource}`];
  }),
);
NAMES.set('CopyObject', 'REST.COPY.OBJECT').set('UploadPartCopy', 'REST.COPY.PART');

export function loggedName(operation: OperationName): string {
  return NAMES.get(operation) ?? '-';
}
