/** Maps the method, path, query and headers of a request to the name of an S3 operation. It does no I/O. */
import type { IncomingHttpHeaders } from 'node:http';
import { shortened } from '../../shared/base/index.js';
import { S3Error } from './errors.js';
import { operations, SUBRESOURCES, type Level, type OperationName } from './operations.js';
import type { RequestTarget } from './request/query.js';

type Candidates = readonly (typeof operations)[number][];
const byLevelAndMethod = new Map<string, Candidates>();
for (const row of operations) {
  const name = `${row.level} ${row.method}`;
  byLevelAndMethod.set(name, [...(byLevelAndMethod.get(name) ?? []), row]);
}

/** @throws S3Error MethodNotAllowed, NotImplemented */
export function route(method: string, target: RequestTarget, headers: IncomingHttpHeaders): OperationName {
  const level: Level = target.bucket === '' ? 'service' : target.key === '' ? 'bucket' : 'object';
  const candidates = byLevelAndMethod.get(`${level} ${method}`) ?? [];
  const { query } = target;
  // `?part` without a value is the unsupported operation GetPart, which would otherwise be routed as ListParts.
  // `?part=VALUE` is not refused, because an application may add such a parameter of its own to an object's URL.
  if (level === 'object' && query.get('part') === '') throw notImplemented('part');
  for (const row of candidates) {
    if (row.header !== undefined && headers[row.header] === undefined) continue;
    if (row.query?.some((name) => !query.has(name))) continue;
    if (row.equals && query.get(row.equals[0]) !== row.equals[1]) continue;
    if (row.query === undefined) refuseOtherSubresource(level, target);
    if (method !== 'GET' && method !== 'HEAD') refuseUnrecognizedWrite(row, target);
    return row.operation;
  }
  if (candidates.length > 0 || method === 'POST') {
    // S3 uses this method at this level, but the request's parameters match no operation that is supported here.
    throw new S3Error('NotImplemented');
  }
  throw new S3Error('MethodNotAllowed');
}

function refuseOtherSubresource(level: Level, target: RequestTarget): void {
  for (const [name] of target.query.pairs) if (SUBRESOURCES[level].has(name)) throw notImplemented(name);
}

/**
 * Parameters that select what a write applies to, such as one part of an upload. If such a parameter were ignored, the
 * request would run as a plain PUT or DELETE and overwrite or delete the object itself.
 */
const SELECTOR = /^(?:annotationName|attributes|encryption|partNumber|uploadId|uploads|versionId)$/i;
/**
 * Matches a parameter name that looks like a sub-resource, such as `tagging`. It excludes numbers and hexadecimal IDs,
 * which clients append to a URL as cache busters.
 */
const WORD = /^(?![\da-f-]*\d[\da-f-]*$)[a-z][\w-]{2,}$/i;
/** Words that clients send without a value, and that name no sub-resource. */
const OPTIONAL =
  /^(?:x-.*|response-.*|content-.*|cache-.*|no-?cache|cachebust(?:er)?|expires|arn|older-than|reset-id)$/i;
const OPERATION_NAMES: ReadonlySet<string> = new Set(operations.map(({ operation }) => operation));

/** Amazon adds operations as new sub-resources of existing paths. They must not run as PutObject or DeleteObject. */
function refuseUnrecognizedWrite(row: Candidates[number], target: RequestTarget): void {
  const isDefault = row.query === undefined;
  for (const [name, value] of target.query.pairs) {
    if (name === 'versionId' || row.query?.includes(name) === true) continue;
    if (isDefault && SELECTOR.test(name)) throw notImplemented(name);
    if (value === '' && WORD.test(name) && !OPTIONAL.test(name)) throw notImplemented(name);
    // The AWS SDKs name the operation in this parameter.
    if (isDefault && name === 'x-id' && /^[A-Z][a-z]+[A-Z]/.test(value) && !OPERATION_NAMES.has(value))
      throw new S3Error('NotImplemented', `The operation ${shortened(value)} is not implemented.`);
  }
}

function notImplemented(name: string): S3Error {
  return new S3Error('NotImplemented', `The sub-resource '${shortened(name)}' is not implemented for this request.`);
}
