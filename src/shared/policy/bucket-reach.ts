/**
 * Computes on how much of a bucket a set of policy statements allows an action, over all possible requests. The results
 * `all` and `none` are certain. If the answer depends on the object key, a condition or an unknown policy variable, the
 * result is `some`.
 */
import { matchesWildcard } from '../base/index.js';
import * as aws from './aws-rules.js';
import * as minio from './minio-rules.js';
import type { Statement } from './policy.js';
import { concernsBucket, type Resource } from './resources.js';
import type { Rules } from './variables.js';

export type Reach = 'all' | 'some' | 'none';

interface ReachQuestion {
  /** `s3:ListBucket`, or an action on objects. */
  readonly action: string;
  readonly bucket: string;
  /** The value of `aws:username`, if it is known. */
  readonly user: string | undefined;
  readonly rules: Rules;
}

const widest = (reaches: readonly Reach[]): Reach =>
  reaches.includes('all') ? 'all' : reaches.includes('some') ? 'some' : 'none';

const without = (granted: Reach, taken: Reach): Reach =>
  granted === 'none' || taken === 'all' ? 'none' : taken === 'some' ? 'some' : granted;

/** @param statements those that apply to the requester, including those of the bucket policy */
export function bucketReach(statements: readonly Statement[], question: ReachQuestion): Reach {
  const of = (isDeny: boolean): Reach =>
    widest(statements.filter((one) => one.isDeny === isDeny).map((one) => ofStatement(one, question)));
  return without(of(false), of(true));
}

function ofStatement(statement: Statement, question: ReachQuestion): Reach {
  const { isDeny, family, resources, notResources, conditions } = statement;
  const { action, rules } = question;
  const budget = { steps: Infinity };
  const byMinio = minio.namesAction(statement, action, budget);
  const byAws = rules === 'aws' ? aws.namesAction(statement, aws.needOf(action), budget) : byMinio;
  if (!(isDeny ? byMinio || byAws : byMinio && byAws)) return 'none';
  // In an identity policy, MinIO ignores the resources of a statement that has an admin action or `*`, so the statement
  // reaches every bucket. A Deny by MinIO's rules always takes effect. An Allow reaches that far only if `rules` is
  // `minio`; otherwise AWS's rules, which respect the resources, must allow the request too.
  const isUnbounded =
    byMinio &&
    (family === 'admin' || family === 'sts') &&
    statement.principals === undefined &&
    (isDeny || rules === 'minio');
  const of = (list: readonly Resource[]): Reach => widest(list.map((one) => ofResource(one, statement, question)));
  const named = isUnbounded ? 'all' : without(resources.length === 0 ? 'all' : of(resources), of(notResources));
  return without(named, conditions.length > 0 ? 'some' : 'none');
}

function ofResource({ kind, pattern }: Resource, { principals }: Statement, question: ReachQuestion): Reach {
  const { action, bucket, user = '*' } = question;
  if (kind === 'kms') return 'none';
  const known = /[*?$]/.test(user) ? pattern : pattern.replaceAll('${aws:username}', user);
  const wide = known.replace(/\$\{[^{}]*\}/g, '*');
  const whole = wide === known ? 'all' : 'some';
  const hasSlash = matchesWildcard(wide, `${bucket}/`);
  if (action !== 's3:ListBucket')
    return hasSlash && wide.endsWith('*')
      ? whole
      : /[/*?]/.test(wide) && concernsBucket({ kind, pattern: wide }, bucket)
        ? 'some'
        : 'none';
  if (principals === undefined && hasSlash) return whole;
  if (!matchesWildcard(wide, bucket)) return 'none';
  // A pattern such as `*-prod` matches the bucket by AWS's rules, but not by MinIO's, which append a slash to its name.
  // In an identity policy, its reach is therefore uncertain.
  return principals !== undefined || wide === bucket ? whole : 'some';
}
