/** The POST policy, which restricts a form's fields and file. See "Creating a POST policy" in the S3 reference. */
import { isRecord, OBJECT_SIZE_MAX } from '../../../shared/base/index.js';
import { nsToMs, rfc3339ToNs } from '../../../shared/format/index.js';
import { parseJson, SchemaError } from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';

interface FieldCondition {
  readonly operator: 'eq' | 'starts-with';
  /** In lower case. */
  readonly field: string;
  readonly value: string;
}

/** The allowed file size, in bytes. */
export interface SizeRange {
  readonly min: number;
  readonly max: number;
}

interface Policy {
  readonly expiresMs: number;
  readonly conditions: readonly FieldCondition[];
  readonly size: SizeRange;
}

/** Fields that a policy cannot or need not cover. */
const UNMENTIONED = new Set(['policy', 'x-amz-signature', 'signature', 'awsaccesskeyid']);
export const IGNORED_PREFIX = 'x-ignore-';

/**
 * Checks a form against its policy: every condition must be met, and every field must appear in a condition, except for
 * those in `UNMENTIONED` or starting with `IGNORED_PREFIX`.
 *
 * @param text the policy in base64, as it was signed
 * @param fields the form's fields by lower-case name, with `bucket` set to the bucket that the form was sent to
 * @returns the allowed file size
 * @throws S3Error InvalidPolicyDocument, AccessDenied
 */
export function checkPolicy(text: string, fields: ReadonlyMap<string, string>, nowMs: number): SizeRange {
  const policy = parsePolicy(text);
  if (policy.expiresMs <= nowMs) throw refused('Policy expired.');
  const mentioned = new Set<string>();
  for (const condition of policy.conditions) {
    mentioned.add(condition.field);
    if (!isMet(condition, fields))
      throw refused(`Policy Condition failed: [${condition.operator}, $${condition.field}, ${condition.value}]`);
  }
  const extra = [...fields.keys()].filter(
    (name) => !mentioned.has(name) && !UNMENTIONED.has(name) && !name.startsWith(IGNORED_PREFIX),
  );
  if (extra.length > 0) throw refused(`Extra input fields: ${extra.join(', ')}`);
  return policy.size;
}

/** A missing field counts as empty, as in MinIO: a policy may cover optional fields that the browser does not send. */
function isMet({ operator, field, value }: FieldCondition, fields: ReadonlyMap<string, string>): boolean {
  const given = fields.get(field) ?? '';
  if (operator === 'eq') return given === value;
  // A list of content types matches if each of them does.
  return field === 'content-type'
    ? given.split(',').every((type) => type.trim().startsWith(value))
    : given.startsWith(value);
}

function parsePolicy(text: string): Policy {
  const document = policyJson(Buffer.from(text, 'base64').toString());
  if (!isRecord(document)) throw invalid('Invalid JSON.');
  const { expiration, conditions } = document;
  if (expiration === undefined) throw invalid('Policy missing expiration.');
  const expires = typeof expiration === 'string' ? rfc3339ToNs(expiration) : undefined;
  if (expires === undefined) throw invalid(`Invalid 'expiration' value: ${JSON.stringify(expiration)}`);
  if (!Array.isArray(conditions)) throw invalid('Policy missing conditions.');
  const fieldConditions: FieldCondition[] = [];
  let size: SizeRange = { min: 0, max: OBJECT_SIZE_MAX };
  for (const condition of conditions as unknown[]) {
    if (Array.isArray(condition) && isWord(condition[0], 'content-length-range'))
      size = parseSizeRange(condition, size);
    else fieldConditions.push(Array.isArray(condition) ? parseCondition(condition) : parseSimpleCondition(condition));
  }
  return { expiresMs: nsToMs(expires), conditions: fieldConditions, size };
}

/** S3 accepts one more escape than JSON: `\$`. */
function policyJson(text: string): unknown {
  try {
    return parseJson(text.replace(/\\(.)/gs, (pair, escaped) => (escaped === '$' ? '$' : pair)));
  } catch (error) {
    throw error instanceof SchemaError ? invalid(`Invalid JSON (${error.message}).`) : error;
  }
}

/** `["eq", "$key", "cat.jpg"]` */
function parseCondition(condition: readonly unknown[]): FieldCondition {
  const [operator, field, value] = condition;
  const known = (['eq', 'starts-with'] as const).find((name) => isWord(operator, name));
  if (
    known === undefined ||
    condition.length !== 3 ||
    typeof field !== 'string' ||
    !field.startsWith('$') ||
    typeof value !== 'string'
  ) {
    throw invalid(`Invalid Condition: ${JSON.stringify(condition)}`);
  }
  return { operator: known, field: field.slice(1).toLowerCase(), value };
}

/** `{"key": "cat.jpg"}` */
function parseSimpleCondition(condition: unknown): FieldCondition {
  const [entry, ...more] = isRecord(condition) ? Object.entries(condition) : [];
  if (entry === undefined || more.length > 0)
    throw invalid('Invalid Simple-Condition: Simple-Conditions must have exactly one property specified.');
  const [field, value] = entry;
  if (typeof value !== 'string') throw invalid('Invalid Simple-Condition: value must be a string.');
  return { operator: 'eq', field: field.toLowerCase(), value };
}

/** Every condition must hold, so a second range narrows the first. */
function parseSizeRange(condition: readonly unknown[], before: SizeRange): SizeRange {
  const [, min, max] = condition.map((value) =>
    typeof value !== 'object' && /^\d{1,19}$/.test(String(value as string | number)) ? Number(value) : undefined,
  );
  if (condition.length !== 3 || min === undefined || max === undefined)
    throw invalid(`Invalid content-length-range: ${JSON.stringify(condition)}`);
  return { min: Math.max(min, before.min), max: Math.min(max, before.max) };
}

function isWord(value: unknown, word: string): boolean {
  return typeof value === 'string' && value.toLowerCase() === word;
}

function invalid(why: string): S3Error {
  return new S3Error('InvalidPolicyDocument', `Invalid Policy: ${why}`);
}

function refused(why: string): S3Error {
  return new S3Error('AccessDenied', `Invalid according to Policy: ${why}`);
}
