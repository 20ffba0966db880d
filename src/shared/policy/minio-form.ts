/**
 * Rewrites a policy to a form that every release of MinIO stores with the same meaning, or refuses it. This is needed
 * because MinIO stores what it has parsed, not what it was sent. The input need not be valid for mts: only what MinIO
 * would change is checked here, and all other validation is left to MinIO.
 */
import { isRecord, suggestion, unlessStorageError } from '../base/index.js';
import { familyOf } from './actions.js';
import { minioConditions, type Conditions } from './minio-conditions.js';
import { parseEachStatement } from './policy.js';
import { refuse, within } from './refusal.js';
import { KMS, S3 } from './resources.js';

export interface MinioStatement {
  readonly Sid?: unknown;
  readonly Effect: unknown;
  readonly Principal?: { readonly AWS: readonly string[] };
  readonly Action?: readonly string[];
  readonly Resource?: readonly string[];
  readonly NotResource?: readonly string[];
  readonly Condition?: Conditions;
}

export interface MinioPolicy {
  readonly Statement: readonly MinioStatement[];
}

const STATEMENT_FIELDS = 'Sid Effect Principal Action NotAction Resource NotResource Condition'.split(' ');

/** Throws policy-invalid. */
export function minioPolicy(document: unknown, isOfBucket: boolean): MinioPolicy {
  const { ID, Version, Statement = [] } = fieldsOf(document, ['ID', 'Version', 'Statement']);
  const printed = new Map<string, string>();
  const statements = [Statement].flat().flatMap((written, position) =>
    within(['Statement', position], () =>
      statementsOf(written, isOfBucket).filter((statement) => {
        // MinIO drops a statement as a duplicate if its text equals an earlier one's, and that text joins lists with
        // spaces. So `["a b"]` and `["a", "b"]` count as equal. Refuse such a pair, and drop exact duplicates here.
        const [asPrinted, exact] = [textOf(statement, ' '), textOf(statement, '\0')];
        const earlier = printed.get(asPrinted);
        if (earlier !== undefined && earlier !== exact)
          refuse('MinIO would drop this as a duplicate, because it ignores how values with spaces are divided');
        printed.set(asPrinted, exact);
        return earlier === undefined;
      }),
    ),
  );
  return { ...(ID !== undefined && { ID }), ...(Version !== undefined && { Version }), Statement: statements };
}

/** The form in which MinIO would store the policy, so that a policy compares equal to its copy on a MinIO server. */
export function comparablePolicy(document: unknown, isOfBucket: boolean): unknown {
  return (isRecord(document) && unlessStorageError(() => minioPolicy(document, isOfBucket))) || document;
}

/**
 * True if MinIO would misread a condition: a single IPv6 address, or a Bool other than "true" or "false". It is for
 * policies that cannot be rewritten, such as the one in a signed session token.
 */
export function isMisreadByMinio(document: unknown): boolean {
  return parseEachStatement(document, false).some((statement) =>
    statement?.conditions.some(({ source: [operator, , values] }) =>
      values
        .map(String)
        .some((text) =>
          operator.endsWith('IpAddress')
            ? text.includes(':') && !text.includes('/')
            : operator.endsWith('Bool') && text !== 'true' && text !== 'false',
        ),
    ),
  );
}

function textOf({ Effect, Principal, Action, Resource, NotResource, Condition }: MinioStatement, gap: string): string {
  const terms = Object.entries(Condition ?? {}).flatMap(([operator, keys]) =>
    Object.entries(keys).map(([key, values]) => `${operator} ${key} ${values.map(String).sort().join(gap)}`),
  );
  return JSON.stringify([Effect, [Principal?.AWS, Action, Resource, NotResource, terms].map((one) => one?.toSorted())]);
}

/** True for the values that serializers write for an unset field: null, an empty string, list or object. */
const isUnset = (value: unknown): boolean =>
  value === null ||
  value === undefined ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0);

/** The fields that are set, by their standard names. MinIO matches names in any case, and drops unknown fields. */
function fieldsOf(value: unknown, names: readonly string[]): Readonly<Record<string, unknown>> {
  if (!isRecord(value)) return refuse('expected an object');
  const fields = new Map<string, unknown>();
  for (const [written, member] of Object.entries(value)) {
    // Refuse an empty `Condition` or `Resource` string, which an unset variable in a template leaves behind. Dropping
    // the field would make the statement apply to more requests.
    if (member === '' && /^(?:Condition|Resource)$/i.test(written)) refuse('must not be empty', written);
    if (isUnset(member)) continue;
    const name = names.find((one) => one.toLowerCase() === written.toLowerCase());
    if (name === undefined) return refuse(`MinIO would ignore this field; ${suggestion(written, names)}`, written);
    if (fields.has(name)) refuse('duplicate field', written);
    fields.set(name, member);
  }
  return Object.fromEntries(fields);
}

function textsOf(value: unknown, name: string): string[] {
  const items: readonly unknown[] = [value ?? []].flat();
  return items.map((item) =>
    typeof item === 'string' ? item : refuse('expected a string or a list of strings', name),
  );
}

function statementsOf(written: unknown, isOfBucket: boolean): MinioStatement[] {
  const fields = fieldsOf(written, STATEMENT_FIELDS);
  const { Sid, Effect, Principal, NotAction, Condition = {} } = fields;
  if (NotAction !== undefined)
    refuse('is not safe to store on MinIO, which cannot load such a policy again; use Action', 'NotAction');
  const actions = textsOf(fields['Action'], 'Action');
  const isOfKms = !isOfBucket && familyOf(actions) === 'kms';
  const resourcesOf = (name: string): string[] => {
    const restricts = (Effect === 'Deny') === (name === 'Resource');
    return within([name], () => storedResources(textsOf(fields[name], name), isOfKms ? KMS : S3, restricts));
  };
  const [resources, notResources] = [resourcesOf('Resource'), resourcesOf('NotResource')];
  const principals = within(['Principal'], () => principalsOf(Principal));
  if (!isOfBucket && principals.some((name) => name !== '*'))
    refuse('MinIO would ignore this field, and apply the statement to every identity that has the policy', 'Principal');
  // For all KMS keys, omit the resource. That means the same, and also works in releases that know no ARN for keys.
  const isOfAllKeys = isOfKms && textsOf(fields['Resource'], 'Resource').some((one) => /^\*+$/.test(one));
  const statement = {
    Effect,
    ...(isOfBucket && principals.length > 0 && { Principal: { AWS: principals } }),
    ...(actions.length > 0 && { Action: actions }),
    ...(resources.length > 0 && !isOfAllKeys && { Resource: resources }),
    ...(notResources.length > 0 && { NotResource: notResources }),
  };
  return within(['Condition'], () => minioConditions(Condition)).map((conditions, index) => ({
    ...(Sid !== undefined && index === 0 && { Sid }),
    ...statement,
    ...(!isUnset(conditions) && { Condition: conditions }),
  }));
}

function principalsOf(principal: unknown = {}): string[] {
  return principal === '*' ? ['*'] : textsOf(fieldsOf(principal, ['AWS'])['AWS'], 'AWS');
}

/**
 * The resources in a form that MinIO stores unchanged. One that starts with `*` becomes an ARN, because MinIO refused
 * `*` until April 2025 and has stored it as `**` since. MinIO also reads `*logs` as `logs`, so such a pattern gets the
 * reading that grants less: `*logs` if the resources restrict access (`restricts`), and otherwise `logs`.
 */
function storedResources(resources: readonly string[], prefix: string, restricts: boolean): string[] {
  const patternOf = (text: string): string => (restricts && /[^*]/.test(text) ? text : text.slice(1) || '*');
  const named = resources.filter((text) => text !== S3 && text !== `*${S3}`);
  if (named.length === 0 && resources.length > 0) refuse(`${S3} has no bucket name`);
  return [...new Set(named.map((text) => (text.startsWith('*') ? prefix + patternOf(text) : text)))];
}
