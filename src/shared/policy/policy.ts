/** Parses and validates identity policies, and bucket policies, whose statements also name principals. */
import { isRecord, matchesWildcard, shortened } from '../base/index.js';
import { acceptsKey } from './action-keys.js';
import { familyOf, isAction, isDocumentedAction, isObjectAction, unknownAction, type ActionFamily } from './actions.js';
import { parseConditions, type Condition } from './conditions.js';
import { refuse, within } from './refusal.js';
import { concernsBucket, isOfBuckets, isOfObjects, parseResource, type Resource } from './resources.js';

export const POLICY_VERSION = '2012-10-17';

export interface Statement {
  readonly isDeny: boolean;
  readonly family: ActionFamily;
  readonly actions: readonly string[];
  readonly notActions: readonly string[];
  /** The actions of Action or NotAction, in lower case. */
  readonly foldedActions: readonly string[];
  readonly resources: readonly Resource[];
  readonly notResources: readonly Resource[];
  readonly conditions: readonly Condition[];
  /** undefined in an identity policy, which applies to the identity that has the policy. */
  readonly principals: readonly string[] | undefined;
}

export interface Policy {
  readonly statements: readonly Statement[];
  /** Where each statement is in the document, and how it is written there. */
  readonly sources?: ReadonlyMap<Statement, { readonly position: number; readonly document: unknown }>;
  /** Identifies the policy when the server explains why it allowed or denied a request. */
  readonly origin?: { readonly kind: 'policy' | 'session' | 'bucket'; readonly name: string };
}

/** True if a statement names the bucket or a pattern that matches it. */
export const isAboutBucket = (policy: Policy, bucket: string): boolean =>
  policy.statements.some(({ resources }) => resources.some((resource) => concernsBucket(resource, bucket)));

/** True if a bucket policy allows any anonymous access, regardless of conditions. */
export const isPublic = ({ statements }: Policy): boolean =>
  statements.some(
    ({ isDeny, principals = [] }) => !isDeny && principals.some((pattern) => matchesWildcard(pattern, '')),
  );

/** The policy of an identity. Throws policy-invalid. */
export function parsePolicy(document: unknown): Policy {
  return parse(document, (fields) => {
    const statement = statementOf(fields, undefined);
    checkForIdentity(statement);
    return statement;
  });
}

const DENY_ALL: Statement = {
  isDeny: true,
  family: 's3',
  actions: ['*'],
  notActions: [],
  foldedActions: ['*'],
  resources: [],
  notResources: [],
  conditions: [],
  principals: undefined,
};

/**
 * Like `parsePolicy`, but lenient. A stored policy may fail the checks of `parsePolicy`, because an older release
 * accepted it, and MinIO still applies such a policy. An unparsable Allow grants nothing; an unparsable Deny denies
 * everything, because its intended scope is unknown. Throws policy-invalid.
 */
export function parseStoredPolicy(document: unknown): Policy {
  return parse(document, (fields) => {
    try {
      return statementOf(fields, undefined);
    } catch {
      return fields('Effect') === 'Deny' ? { ...DENY_ALL } : undefined;
    }
  });
}

/** The policy of a bucket. Throws policy-invalid. */
export function parseBucketPolicy(document: unknown, bucket: string): Policy {
  return parse(document, (fields) => bucketStatementOf(fields, bucket, false));
}

/**
 * The Deny statements of a stored bucket policy, even if other statements are invalid. One with an unparsable condition
 * applies unconditionally, and any other unparsable one denies everything. Throws policy-invalid.
 */
export function parseBucketDenials(document: unknown): Policy {
  return parse(document, (fields) => {
    if (fields('Effect') !== 'Deny') return undefined;
    for (const read of [fields, (name: string) => (name === 'Condition' ? undefined : fields(name))]) {
      try {
        return statementOf(read, principalsOf(fields('Principal')));
      } catch {
        continue;
      }
    }
    return { ...DENY_ALL, principals: ['*'] };
  });
}

/**
 * The statements of a stored policy, in the order of the document. An unparsable Allow, which has no effect, is
 * undefined.
 */
export function parseEachStatement(document: unknown, isOfBucket: boolean): readonly (Statement | undefined)[] {
  const statements = isRecord(document) ? fieldsOf(document)('Statement') : undefined;
  return (Array.isArray(statements) ? statements : []).map((value: unknown) => {
    try {
      if (!isOfBucket) return parseStoredPolicy({ Statement: [value] }).statements[0];
      const fields = fieldsOf(value);
      return (
        parseBucketDenials({ Statement: [value] }).statements[0] ??
        statementOf(fields, principalsOf(fields('Principal')))
      );
    } catch {
      return undefined;
    }
  });
}

/**
 * Parses the part of a bucket policy that has the statements for services, such as access logging. That part is stored
 * as a separate document. Throws policy-invalid.
 */
export function parseServicePolicy(document: unknown, bucket: string): Policy {
  return parse(document, (fields) => bucketStatementOf(fields, bucket, true));
}

/** Throws policy-invalid. */
export function checkBucketStatement(statement: unknown, bucket: string, isForServices: boolean): void {
  bucketStatementOf(fieldsOf(statement), bucket, isForServices);
}

function bucketStatementOf(fields: Fields, bucket: string, isForServices: boolean): Statement {
  const principals = isForServices ? servicesOf(fields('Principal')) : principalsOf(fields('Principal'));
  const statement = statementOf(fields, principals, isForServices);
  checkForBucket(statement, bucket);
  return statement;
}

/**
 * True for a document that means "this access key has no policy of its own": `null`, `{}` or
 * `{"Version":"","Statement":null}`. Consoles send such a document, or MinIO converts theirs into one.
 */
export function isNoPolicy(document: unknown): boolean {
  if (document === null) return true;
  if (typeof document !== 'object' || Array.isArray(document)) return false;
  const fields = fieldsOf(document);
  return ['ID', 'Version', 'Statement'].every((name) => (fields(name) ?? '') === '');
}

/** Returns a field by its case-insensitive name. */
type Fields = (name: string) => unknown;

function fieldsOf(value: unknown): Fields {
  if (!isRecord(value)) return refuse('expected an object');
  const members = new Map(Object.entries(value).map(([name, member]) => [name.toLowerCase(), member]));
  return (name) => members.get(name.toLowerCase());
}

/** @param read returns undefined to skip a statement */
function parse(document: unknown, read: (fields: Fields) => Statement | undefined): Policy {
  const fields = fieldsOf(document);
  const version = fields('Version') ?? '';
  if (version !== '' && version !== POLICY_VERSION) refuse(`expected "${POLICY_VERSION}"`, 'Version');
  const statements = fields('Statement') ?? [];
  if (!Array.isArray(statements)) return refuse('expected a list', 'Statement');
  const sources = new Map(
    statements.flatMap((value: unknown, position) => {
      const statement = within(['Statement', position], () => read(fieldsOf(value)));
      return statement === undefined ? [] : [[statement, { position, document: value }] as const];
    }),
  );
  return { statements: [...sources.keys()], sources };
}

function statementOf(fields: Fields, principals: readonly string[] | undefined, isForServices = false): Statement {
  const effect = fields('Effect');
  if (effect !== 'Allow' && effect !== 'Deny') refuse('expected "Allow" or "Deny"', 'Effect');
  const actions = textsOf(fields, 'Action');
  const notActions = textsOf(fields, 'NotAction');
  const resources = resourcesOf(fields, 'Resource');
  const notResources = resourcesOf(fields, 'NotResource');
  if (actions.length === 0 && notActions.length === 0) refuse('required field is missing', 'Action');
  if (actions.length > 0 && notActions.length > 0) refuse('Action and NotAction cannot be used together');
  const conditions = fields('Condition');
  return {
    isDeny: effect === 'Deny',
    // Server-wide actions have no meaning in a bucket policy.
    family: principals === undefined ? familyOf(actions) : 's3',
    actions,
    notActions,
    foldedActions: [...actions, ...notActions].map((action) => action.toLowerCase()),
    resources,
    notResources,
    conditions: conditions === undefined ? [] : within(['Condition'], () => parseConditions(conditions, isForServices)),
    principals,
  };
}

const resourcesOf = (fields: Fields, name: string): readonly Resource[] =>
  textsOf(fields, name).map((text) => within([name], () => parseResource(text)));

/** One string or a list of strings. */
function textsOf(fields: Fields, name: string): readonly string[] {
  const value = fields(name) ?? [];
  const list: readonly unknown[] = Array.isArray(value) ? value : [value];
  return [
    ...new Set(
      list.map((item) => (typeof item === 'string' ? item : refuse('expected a string or a list of strings', name))),
    ),
  ];
}

function principalsOf(principal: unknown): readonly string[] {
  if (principal === '*') return ['*'];
  const names = textsOf(fieldsOf(principal ?? {}), 'AWS');
  return names.length === 0 ? refuse('expected "*" or an object such as {"AWS": ["*"]}', 'Principal') : names;
}

/** Empty if the principal is not a service. */
function servicesOf(principal: unknown): readonly string[] {
  const services = principal === '*' ? [] : textsOf(fieldsOf(principal ?? {}), 'Service');
  if (services.length === 0) principalsOf(principal);
  else if (Object.keys(principal as object).length > 1)
    refuse('Service cannot be combined with other principals; use a separate statement', 'Principal');
  return services;
}

function checkForIdentity({ family, actions, resources, notResources, conditions }: Statement): void {
  for (const action of actions) {
    if (isAction(family, action)) continue;
    const isMisplaced =
      family !== 's3' ? isDocumentedAction(action) : !action.startsWith('s3:') && isDocumentedAction(action);
    const misplaced = `${JSON.stringify(shortened(action))} is not a valid ${family} action; use a separate statement for each service, and wildcards only in s3 actions or as in "admin:*"`;
    refuse(isMisplaced ? misplaced : unknownAction(action), 'Action');
  }
  checkKeys(family, actions, conditions);
  if (family === 'admin' || family === 'sts') return;
  const named = [...resources, ...notResources];
  if (family === 's3') checkResourcesGiven(resources, notResources);
  const stranger = named.find(({ kind }) => kind !== 'any' && kind !== family);
  if (stranger !== undefined)
    refuse(`${stranger.pattern} is a resource of ${stranger.kind}, but the actions are ${family} actions`, 'Resource');
}

function checkForBucket(statement: Statement, bucket: string): void {
  const { actions, notActions, resources, notResources, conditions } = statement;
  // Refuse NotAction. MinIO accepts it in a bucket policy, but then cannot return that policy.
  if (notActions.length > 0) refuse('is not supported in bucket policies; list the actions in Action', 'NotAction');
  checkResourcesGiven(resources, notResources);
  const named = resources.length > 0 ? resources : notResources;
  const [hasObjects, hasBucket] = [named.some(isOfObjects), named.some(isOfBuckets)];
  for (const action of actions) {
    const [isNamed, example] = isObjectAction(action) ? [hasObjects, `${bucket}/*`] : [hasBucket, bucket];
    if (!isNamed) refuse(`${action} requires a resource such as arn:aws:s3:::${example}`, 'Resource');
  }
  checkKeys('s3', actions, conditions);
  const stranger = named.find((resource) => !concernsBucket(resource, bucket));
  if (stranger !== undefined) refuse(`${stranger.pattern} is not in the bucket ${bucket}`, 'Resource');
}

function checkResourcesGiven(resources: readonly Resource[], notResources: readonly Resource[]): void {
  if (resources.length === 0 && notResources.length === 0) refuse('required field is missing', 'Resource');
  if (resources.length > 0 && notResources.length > 0) refuse('Resource and NotResource cannot be used together');
}

function checkKeys(family: ActionFamily, actions: readonly string[], conditions: readonly Condition[]): void {
  for (const key of new Set(conditions.map((condition) => condition.key))) {
    const action = actions.find((one) => !acceptsKey(family, one, key));
    if (action !== undefined) refuse(`the condition key ${key} does not apply to ${action}`, 'Condition');
  }
}
