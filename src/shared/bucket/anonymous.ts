/**
 * Reads and edits the anonymous access in a bucket policy, using mc's access levels. Other statements are preserved.
 * The web console also runs this code, so it must not depend on Node.js.
 */
import { matchesWildcard } from '../base/wildcard.js';

export type Access = 'private' | 'download' | 'upload' | 'public' | 'custom';
export type SettableAccess = Exclude<Access, 'custom'>;

export const SETTABLE_ACCESS: readonly SettableAccess[] = ['private', 'public', 'download', 'upload'];

type OneOrMore = string | readonly string[];

interface Statement {
  readonly Sid?: string;
  readonly Effect?: string;
  readonly Principal?: OneOrMore | Readonly<Record<string, OneOrMore>>;
  readonly Action?: OneOrMore;
  readonly Resource?: OneOrMore;
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, OneOrMore>>>>;
}

export interface BucketPolicy {
  readonly Version?: string;
  /** AWS also accepts a single statement without an array. */
  readonly Statement?: Statement | readonly Statement[];
}

const ARN = 'arn:aws:s3:::';
const LOCATE = 's3:GetBucketLocation';
const LIST = 's3:ListBucket';
const LIST_UPLOADS = 's3:ListBucketMultipartUploads';
const READ = ['s3:GetObject'];
const WRITE = ['s3:AbortMultipartUpload', 's3:DeleteObject', 's3:ListMultipartUploadParts', 's3:PutObject'];

/** The anonymous access level of the keys that start with `prefix`. */
export function accessOf(policy: BucketPolicy | undefined, bucket: string, prefix: string): Access {
  const statements = statementsIn(policy);
  if (statements.length === 0) return 'private';
  const [onBucket, onObjects] = [`${ARN}${bucket}`, `${ARN}${bucket}/${prefix}*`];
  const open = statements.filter(allowsAnonymous);
  const bucketActions = open
    .filter((statement) => listOf(statement.Resource).includes(onBucket))
    .flatMap((statement) => listOf(statement.Action).filter((action) => holds(statement, action, prefix)));
  const objectActions = mostExact(statements, onObjects);
  const mayRead = bucketActions.includes(LIST) && includesAll(objectActions, READ);
  const mayWrite = bucketActions.includes(LIST_UPLOADS) && includesAll(objectActions, WRITE);
  if (!bucketActions.includes(LOCATE) || !(mayRead || mayWrite)) return 'custom';
  return mayRead ? (mayWrite ? 'public' : 'download') : 'upload';
}

/** Every resource under the prefix that the policy names, as `bucket/prefix*`, with its anonymous access level. */
export function accessRules(
  policy: BucketPolicy | undefined,
  bucket: string,
  prefix: string,
): { readonly resource: string; readonly access: Access }[] {
  const resources = new Set(statementsIn(policy).flatMap(({ Resource }) => listOf(Resource)));
  return [...resources]
    .filter((resource) => resource.startsWith(`${ARN}${bucket}/${prefix}`))
    .sort()
    .map((resource) => {
      const path = resource.slice(ARN.length);
      const key = path.slice(bucket.length + 1).replace(/\*$/, '');
      return { resource: path, access: accessOf(policy, bucket, key) };
    });
}

/** The statements that allow anything to anonymous clients. One with `NotAction` counts as allowing every action. */
export function anonymousGrants(
  policy: BucketPolicy | undefined,
): { readonly actions: readonly string[]; readonly isConditional: boolean }[] {
  return statementsIn(policy)
    .filter(allowsAnonymous)
    .map((statement) => ({ actions: listOf(statement.Action ?? '*'), isConditional: !isUnconditional(statement) }));
}

/** Returns the policy with this anonymous access for keys starting with `prefix`, or undefined if it would be empty. */
export function withAccess(
  policy: BucketPolicy | undefined,
  bucket: string,
  prefix: string,
  access: SettableAccess,
): BucketPolicy | undefined {
  const kept = without(statementsIn(policy), bucket, prefix);
  const added = statementsOf(bucket, prefix, access).filter((statement) => !isGiven(kept, statement));
  const statements = [...kept, ...added];
  return statements.length === 0 ? undefined : { Version: '2012-10-17', ...policy, Statement: statements };
}

function statementsOf(bucket: string, prefix: string, access: SettableAccess): Statement[] {
  if (access === 'private') return [];
  const mayRead = access !== 'upload';
  const mayWrite = access !== 'download';
  const allow = (Action: readonly string[], resource: string): Statement => ({
    Effect: 'Allow',
    Principal: { AWS: ['*'] },
    Action,
    Resource: [`${ARN}${resource}`],
  });
  const list = allow([LIST], bucket);
  return [
    allow([LOCATE], bucket),
    ...(mayWrite ? [allow([LIST_UPLOADS], bucket)] : []),
    ...(mayRead ? [prefix === '' ? list : { ...list, Condition: { StringEquals: { 's3:prefix': [prefix] } } }] : []),
    allow([...(mayRead ? READ : []), ...(mayWrite ? WRITE : [])], `${bucket}/${prefix}*`),
  ];
}

/**
 * Revokes what `withAccess` may have granted for this prefix. Keeps the bucket permissions that other prefixes need.
 */
function without(statements: readonly Statement[], bucket: string, prefix: string): Statement[] {
  const onBucket = `${ARN}${bucket}`;
  const left = statements.flatMap((statement) => {
    if (!allowsAnonymous(statement)) return [statement];
    if (isUnconditional(statement)) {
      const closed = minus(statement, [...READ, ...WRITE], `${onBucket}/${prefix}*`);
      return prefix === '' ? closed.flatMap((rest) => minus(rest, [LIST], onBucket)) : closed;
    }
    return prefix === '' ? [statement] : withoutListing(statement, onBucket, prefix);
  });
  const stillOpen = left
    .filter((statement) => allowsAnonymous(statement) && isUnconditional(statement))
    .flatMap(({ Action, Resource }) => (listOf(Resource).some((one) => one !== onBucket) ? listOf(Action) : []));
  const unneeded = [
    ...(stillOpen.length === 0 ? [LOCATE] : []),
    ...(stillOpen.includes('s3:PutObject') ? [] : [LIST_UPLOADS]),
  ];
  return left.flatMap((statement) =>
    allowsAnonymous(statement) && isUnconditional(statement) ? minus(statement, unneeded, onBucket) : [statement],
  );
}

/** Removes these actions on one resource from the statement, splitting it if it also covers other resources. */
function minus(statement: Statement, actions: readonly string[], resource: string): Statement[] {
  const [all, resources] = [listOf(statement.Action), listOf(statement.Resource)];
  if (!resources.includes(resource) || !all.some((action) => actions.includes(action))) return [statement];
  const others = resources.filter((one) => one !== resource);
  const rest = all.filter((action) => !actions.includes(action));
  return [
    ...(others.length === 0 ? [] : [{ ...statement, Resource: others }]),
    ...(rest.length === 0 ? [] : [{ ...statement, Action: rest, Resource: [resource] }]),
  ];
}

/** Removes this prefix from a statement that allows listing specific prefixes. */
function withoutListing(statement: Statement, onBucket: string, prefix: string): Statement[] {
  const prefixes = listedPrefixes(statement);
  const isOurs = listOf(statement.Action).join() === LIST && listOf(statement.Resource).join() === onBucket;
  if (!isOurs || !prefixes.includes(prefix)) return [statement];
  const others = prefixes.filter((one) => one !== prefix);
  return others.length === 0 ? [] : [{ ...statement, Condition: { StringEquals: { 's3:prefix': others } } }];
}

/**
 * True if one of the statements already grants anonymous clients everything in `added`, without a condition. Always
 * false if `added` has a condition.
 */
const isGiven = (statements: readonly Statement[], added: Statement): boolean =>
  isUnconditional(added) &&
  statements.some(
    (statement) =>
      allowsAnonymous(statement) &&
      isUnconditional(statement) &&
      includesAll(listOf(statement.Action), listOf(added.Action)) &&
      includesAll(listOf(statement.Resource), listOf(added.Resource)),
  );

const statementsIn = (policy: BucketPolicy | undefined): readonly Statement[] => [policy?.Statement ?? []].flat();
const listOf = (value: OneOrMore | undefined): readonly string[] => [value ?? []].flat();
const includesAll = (all: readonly string[], wanted: readonly string[]): boolean =>
  wanted.every((one) => all.includes(one));

function allowsAnonymous({ Effect, Principal }: Statement): boolean {
  const who = typeof Principal === 'object' && 'AWS' in Principal ? Principal['AWS'] : Principal;
  return Effect === 'Allow' && (who === '*' || (Array.isArray(who) && who.includes('*')));
}

const isUnconditional = ({ Condition }: Statement): boolean => Object.keys(Condition ?? {}).length === 0;

/** The prefixes that a statement is restricted to, if that is its only condition. */
function listedPrefixes({ Condition = {} }: Statement): readonly string[] {
  const { StringEquals = {}, ...others } = Condition;
  const { 's3:prefix': prefixes, ...more } = StringEquals;
  return Object.keys(others).length + Object.keys(more).length === 0 ? listOf(prefixes) : [];
}

const holds = (statement: Statement, action: string, prefix: string): boolean =>
  isUnconditional(statement) || (action === LIST && prefix !== '' && listedPrefixes(statement).includes(prefix));

/**
 * The actions that anonymous clients have on the resource. Only the statements with the longest matching pattern count,
 * so a statement on `photos/private*` that allows nothing hides what one on `photos*` allows.
 */
function mostExact(statements: readonly Statement[], resource: string): readonly string[] {
  const matches = statements.flatMap((statement) =>
    listOf(statement.Resource)
      .filter((pattern) => matchesWildcard(pattern, resource))
      .map(({ length }) => ({
        length,
        actions: allowsAnonymous(statement) && isUnconditional(statement) ? listOf(statement.Action) : [],
      })),
  );
  const longest = Math.max(...matches.map(({ length }) => length));
  return matches.filter(({ length }) => length === longest).flatMap(({ actions }) => actions);
}
