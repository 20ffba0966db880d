/**
 * Strict validation of new policies. The validated document has the form that MinIO stores: lists for single values, no
 * empty fields.
 *
 * Stored policies are read only by the lenient parser in policy.ts, so whatever a server once accepted keeps loading.
 */
import { isRecord, shortened, suggestion } from '../base/index.js';
import { defineSchema, readJson, SchemaError, validate, type SchemaOutput } from '../encoding/index.js';
import { COMMON_KEYS } from './action-keys.js';
import { isDocumentedAction, unknownAction } from './actions.js';
import { isOfOtherService } from './aws-actions.js';
import { TAG_KEYS } from './condition-keys.js';
import { checkBucketStatement, parseBucketDenials, parsePolicy, parseStoredPolicy, POLICY_VERSION } from './policy.js';
import { PolicyError, refuse, within } from './refusal.js';
import { isForServices } from './service-statements.js';

type Members = Readonly<Record<string, unknown>>;

export interface PolicyDocument {
  readonly ID?: string;
  readonly Version?: string;
  readonly Statement: readonly Members[];
}

/** The limit for the compact JSON. Bucket, session and access key policies have lower limits of their own. */
const POLICY_LENGTH_MAX = 256 * 1024;
/** Amazon's limit. */
export const BUCKET_POLICY_BYTES_MAX = 20 * 1024;
/** MinIO's limit for the policy of an access key. */
export const KEY_POLICY_LENGTH_MAX = 4096;
/** The limit for a policy's total number of statements, actions, resources, condition keys and values. */
const ELEMENTS_MAX = 20_000;
/** Actions with wildcards are limited, because validation compares each with every known action. */
const WILDCARD_ACTIONS_MAX = 1000;
/** The nesting depth of a condition's values, which are the deepest elements of a valid policy. */
const DEPTH_MAX = 6;
/** The limit for the JSON as it was sent, with its white space. */
const INPUT_BYTES_MAX = 4 * POLICY_LENGTH_MAX;
/** Go, in which MinIO and mc are written, matches field names in any case. */
const ANY_CASE = { ignoreCase: true };

/** Serializers write `""` or `{}` for a field that has no value. */
const isUnset = (input: unknown): boolean => input === '' || (isRecord(input) && Object.keys(input).length === 0);

function isBounded(document: unknown): boolean {
  let left = ELEMENTS_MAX;
  const fits = (value: unknown, depth: number): boolean => {
    if (--left < 0 || depth > DEPTH_MAX) return false;
    if (typeof value !== 'object' || value === null) return true;
    return (Array.isArray(value) ? value : Object.values(value)).every((member) => fits(member, depth + 1));
  };
  // Starting at -1 lets a document pass that is one level too deep. The schema then refuses it with a better error,
  // which names the path of the value.
  return fits(document, -1);
}

const statementSchema = defineSchema((v) => {
  const texts = v.nullish(v.oneOrMany(v.string()), []);
  const principals = v.fields({ AWS: texts, Service: texts }, ANY_CASE);
  const everyone = v.pipe(
    v.literal('*', 'expected "*" or an object such as {"AWS": ["*"]}'),
    v.transform(() => ({ AWS: ['*'], Service: [] as string[] })),
  );
  const unset = v.pipe(
    v.unknown(),
    v.transform(() => undefined),
  );
  const values = v.oneOrMany(v.union([v.string(), v.number(), v.boolean()]));
  return v.fields(
    {
      Sid: v.nullish(v.string()),
      Effect: v.oneOf(['Allow', 'Deny']),
      Principal: v.nullish(
        v.lazy((input) => (isUnset(input) ? unset : typeof input === 'string' ? everyone : principals)),
      ),
      NotPrincipal: v.nullish(v.never('is not supported')),
      Action: texts,
      NotAction: texts,
      Resource: texts,
      NotResource: texts,
      Condition: v.nullish(v.dictionary(v.string(), v.dictionary(v.string(), values))),
    },
    ANY_CASE,
  );
});

const documentSchema = defineSchema((v) =>
  v.fields(
    {
      Id: v.nullish(v.string()),
      Version: v.nullish(v.pipe(v.string(), v.values(['', POLICY_VERSION], `expected "${POLICY_VERSION}"`))),
      Statement: v.nullish(v.oneOrMany(statementSchema()), []),
    },
    ANY_CASE,
  ),
);

type SentStatement = SchemaOutput<typeof statementSchema>;
type SentDocument = SchemaOutput<typeof documentSchema>;

/**
 * The schema of a policy, which can also be embedded in the schema of a larger document. `bucket` is undefined for the
 * policy of an identity.
 */
export const policySchema = (bucket?: string): ReturnType<typeof defineSchema<PolicyDocument>> =>
  defineSchema((v) =>
    v.pipe(
      v.unknown(),
      v.check(isBounded, `the policy has more than ${ELEMENTS_MAX} elements, or is nested too deeply`),
      documentSchema(),
      v.rawTransform(({ dataset: { value }, addIssue, NEVER }) => {
        try {
          return checked(value, bucket);
        } catch (error) {
          if (!(error instanceof PolicyError)) throw error;
          const [first, ...rest] = error.detail.path.map(
            (key) => ({ type: 'unknown', origin: 'value', input: value, key, value: undefined }) as const,
          );
          addIssue({ message: error.detail.problem, ...(first && { path: [first, ...rest] }) });
          return NEVER;
        }
      }),
    ),
  );

/**
 * Validates a new policy. Throws policy-invalid with the path of the first problem.
 *
 * @param input JSON as bytes, for errors with a line number, or a parsed value
 * @param bucket undefined for the policy of a user, group, session or access key
 */
export function validatePolicy(input: unknown, bucket?: string): PolicyDocument {
  if (input instanceof Uint8Array && input.length > INPUT_BYTES_MAX)
    refuse(`the policy is longer than ${POLICY_LENGTH_MAX} characters`);
  const schema = policySchema(bucket);
  try {
    return input instanceof Uint8Array ? readJson(schema, input) : validate(schema, input);
  } catch (error) {
    throw error instanceof SchemaError ? new PolicyError(error) : error;
  }
}

/**
 * Accepts a policy that site replication has received from another site. A policy that `validatePolicy` refuses is
 * returned unchanged, because it is already in effect on the other site. Throws policy-invalid for a document that is
 * no policy at all.
 */
export function heldPolicy(input: unknown, bucket?: string): PolicyDocument {
  try {
    return validatePolicy(input, bucket);
  } catch (error) {
    const { Statement: statements } = (input ?? {}) as { readonly Statement?: unknown };
    if (!Array.isArray(statements) || statements.length === 0 || JSON.stringify(input).length > INPUT_BYTES_MAX)
      throw error;
    (bucket === undefined ? parseStoredPolicy : parseBucketDenials)(input);
    return input as PolicyDocument;
  }
}

/** For policies that must name their version. Throws policy-invalid. */
export function requireVersion({ Version }: PolicyDocument): void {
  if (Version === undefined) refuse(`required field is missing; expected "${POLICY_VERSION}"`, 'Version');
}

function checked({ Id, Version, Statement: sent }: SentDocument, bucket: string | undefined): PolicyDocument {
  const document = { ...(Id && { ID: Id }), ...(Version && { Version }), Statement: sent.map(storedForm) };
  if (JSON.stringify(document).length > POLICY_LENGTH_MAX)
    refuse(`the policy is longer than ${POLICY_LENGTH_MAX} characters`);
  const patterns = sent.flatMap(({ Action, NotAction }) => [...Action, ...NotAction]).filter((one) => /[*?]/.test(one));
  if (patterns.length > WILDCARD_ACTIONS_MAX)
    refuse(`the policy has more than ${WILDCARD_ACTIONS_MAX} actions with wildcards`);
  if (bucket === undefined) parsePolicy(document);
  for (const [index, statement] of sent.entries())
    within(['Statement', index], () => {
      checkNames(statement);
      const stored = document.Statement[index];
      if (bucket !== undefined) checkBucketStatement(stored, bucket, isForServices(stored));
      else if (statement.Principal && statement.Principal.AWS.join() !== '*')
        refuse('is only for bucket policies; this policy applies to every identity that has it', 'Principal');
    });
  return document;
}

function storedForm(statement: SentStatement): Members {
  const { Sid, Effect, Principal, Action, NotAction, Resource, NotResource, Condition } = statement;
  const filled = (members: Readonly<Record<string, readonly string[]>>): Members =>
    Object.fromEntries(Object.entries(members).filter(([, list]) => list.length > 0));
  const operators = [...(Condition ?? [])].map(([operator, keys]) => [operator, Object.fromEntries(keys)] as const);
  return {
    ...(Sid && { Sid }),
    Effect,
    ...(Principal && { Principal: filled(Principal) }),
    ...filled({ Action, NotAction, Resource, NotResource }),
    ...(operators.length > 0 && { Condition: Object.fromEntries(operators) }),
  };
}

/**
 * Refuses unknown actions and policy variables, and malformed tag keys. A misspelt name never matches, so without any
 * error a Deny would deny too little, and an Allow with NotAction or NotResource would grant too much.
 */
function checkNames(statement: SentStatement): void {
  for (const field of ['Action', 'NotAction'] as const)
    for (const [index, action] of statement[field].entries())
      if (!isDocumentedAction(action) && !isOfOtherService(action)) refuse(unknownAction(action), field, index);
  for (const field of ['Resource', 'NotResource'] as const)
    for (const [index, resource] of statement[field].entries()) within([field, index], () => checkVariables(resource));
  for (const [operator, keys] of statement.Condition ?? [])
    for (const [key, values] of keys)
      within(['Condition', operator, key], () => {
        checkTagKey(key);
        for (const value of values) checkVariables(String(value));
      });
}

function checkTagKey(key: string): void {
  const [name = '', tagKey] = key.split(/\/(.*)/s);
  if (!TAG_KEYS.includes(name)) {
    if (tagKey !== undefined) refuse(`only ${TAG_KEYS.join(' and ')} take a tag key after "/"`);
  } else if (!tagKey) refuse(`the tag key is missing, as in "${name}/team"`);
}

function checkVariables(text: string): void {
  for (const [, name = ''] of text.matchAll(/\$\{((?:aws|s3|jwt|ldap):[^${}]*)\}/gi))
    if (!COMMON_KEYS.includes(name))
      refuse(`unknown policy variable ${JSON.stringify(shortened(name))}; ${suggestion(name, COMMON_KEYS)}`);
}
