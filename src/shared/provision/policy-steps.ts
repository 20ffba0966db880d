/**
 * Replaces a policy in up to three writes, so that no moment of a run grants what neither the old nor the new policies
 * grant. Each intermediate document must be one that the server accepts.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 * It makes its requests in stages. This file uses four of them, which run in this order: `deny`, `replace`, `documents`
 * and `allow`.
 */
import { unlessStorageError } from '../base/index.js';
import { BUCKET_POLICY_BYTES_MAX, validatePolicy } from '../policy/index.js';
import { denialsOf, notAmong, statementsOf, unordered, type PolicyUpdate } from './documents.js';
import { ChangeRefused } from './target.js';
import { withoutField, type Json, type Step } from './types.js';

export type Write = readonly [stage: Step['stage'], policy: Json];

/** Whether a change can allow a request that was refused, and refuse one that was allowed. */
export interface Effect {
  readonly grants: boolean;
  readonly revokes: boolean;
}

export const combined = (effects: readonly Effect[]): Effect => ({
  grants: effects.some(({ grants }) => grants),
  revokes: effects.some(({ revokes }) => revokes),
});

export function effectOf({ before, after }: Pick<PolicyUpdate, 'before' | 'after'>): Effect {
  const gained = notAmong(statementsOf(after), statementsOf(before)).map(({ Effect }) => Effect === 'Allow');
  const lost = notAmong(statementsOf(before), statementsOf(after)).map(({ Effect }) => Effect === 'Allow');
  return {
    grants: gained.includes(true) || lost.includes(false),
    revokes: gained.includes(false) || lost.includes(true),
  };
}

export const stepsOf = ({ subject, entry, bucket, write }: PolicyUpdate, writes: readonly Write[]): Step[] =>
  writes.map(([stage, policy]) => {
    const ofBucket = statementsOf(policy).length > 0 ? 's3:PutBucketPolicy' : 's3:DeleteBucketPolicy';
    const need = bucket === undefined ? { action: 'admin:CreatePolicy' } : { action: ofBucket, bucket };
    return { stage, subject, entry, needs: [need], run: () => write(policy) };
  });

type Join = (statements: readonly Json[], denials: readonly Json[]) => Json[];

const appended: Join = (statements, denials) => [...statements, ...denials.map((one) => withoutField(one, 'Sid'))];

/**
 * The writes that replace a policy safely. A Deny can restrict what other policies allow. New Deny statements therefore
 * take effect before the run's other permission changes, and old ones are removed after them.
 */
export function safeWrites({ bucket, before, after }: PolicyUpdate, join = appended): Write[] {
  const joined: (...lists: Parameters<Join>) => Json = (...lists) => ({
    Version: '2012-10-17',
    Statement: join(...lists),
  });
  // Drop an invalid Allow that an older release stored, because the server would reject it in the intermediate
  // document.
  const isKept = (Statement: Json): boolean =>
    Statement['Effect'] !== 'Allow' || unlessStorageError(() => validatePolicy({ Statement }, bucket)) !== undefined;
  const added = notAmong(denialsOf(after), denialsOf(before));
  const lifted = notAmong(denialsOf(before), denialsOf(after));
  const writes: Write[] = added.length > 0 ? [['deny', joined(statementsOf(before).filter(isKept), added)]] : [];
  if (lifted.length === 0) return [...writes, ['documents', after]];
  return [...writes, ['documents', joined(statementsOf(after), lifted)], ['allow', after]];
}

/**
 * Like `appended`, but shorter: it merges each denial into an existing statement that differs from it in only one list,
 * such as `Resource`. The result denies at least as much as that of `appended`.
 */
const merged: Join = (statements, denials) => {
  const all = [...statements];
  for (const denial of denials) {
    const unions = all.map((statement) => union(withoutField(statement, 'Sid'), withoutField(denial, 'Sid'), []));
    const index = unions.findIndex((one) => one !== undefined);
    all[index < 0 ? all.length : index] = (unions[index] as Json | undefined) ?? withoutField(denial, 'Sid');
  }
  return all;
};

/**
 * Merges two statements, or corresponding parts of them, into one that matches whatever either matches. Undefined if
 * they differ in more than one list, or cannot be merged.
 * @param path the position of `a` and `b` within their statements
 */
function union(a: unknown, b: unknown, path: readonly string[]): unknown {
  if (a === undefined || b === undefined) return undefined;
  const [field = '', operator = ''] = path;
  if (typeof a === 'object' && !Array.isArray(a) && typeof b === 'object' && !Array.isArray(b)) {
    const [one, other] = [a as Json, b as Json];
    const [name, ...more] = Object.keys({ ...one, ...other }).filter(
      (key) => unordered(one[key]) !== unordered(other[key]),
    );
    const member = name === undefined || more.length > 0 ? undefined : union(one[name], other[name], [...path, name]);
    return member === undefined ? undefined : { ...one, [name ?? '']: member };
  }
  const kind = field === 'Condition' ? operator : field;
  if (!/Action|Resource|Principal|String|Arn|IpAddress/.test(kind)) return undefined;
  const [items, others] = [[a].flat(), new Set([b].flat())];
  if ([...items, ...others].some((item) => typeof item !== 'string')) return undefined;
  const list = kind.includes('Not') ? items.filter((item) => others.has(item)) : [...new Set([...items, ...others])];
  return list.length > 0 ? list : undefined;
}

/**
 * True if the server accepts a policy of this size. MinIO applies the limit for bucket policies to named policies too.
 */
export function fits(policy: Json, { bucket }: PolicyUpdate, isMinio: boolean): boolean {
  if (Buffer.byteLength(JSON.stringify(policy)) <= BUCKET_POLICY_BYTES_MAX) return true;
  return bucket === undefined && !isMinio && unlessStorageError(() => validatePolicy(policy)) !== undefined;
}

/**
 * Like `safeWrites`, within the server's size limit. Throws UsageError if no order of requests is safe.
 * @param others the effect of the run's other changes, apart from those that disable or remove credentials
 */
export function fittingWrites(update: PolicyUpdate, isMinio: boolean, others: () => Effect): Write[] {
  for (const join of [appended, merged]) {
    const writes = safeWrites(update, join);
    if (writes.every(([, policy]) => fits(policy, update, isMinio))) return writes;
  }
  // The intermediate documents are too large, so write the new policy once, at a moment that is safe:
  // - first (`deny`) if this update grants nothing;
  // - last (`allow`) if this update revokes nothing, or if the other changes grant nothing;
  // - right after credentials are disabled or removed (`replace`) if the other changes revoke nothing.
  const [own, rest] = [effectOf(update), others()];
  if (!own.grants) return [['deny', update.after]];
  if (!own.revokes || !rest.grants) return [['allow', update.after]];
  if (!rest.revokes) return [['replace', update.after]];
  throw new ChangeRefused(
    [...update.entry, 'policy'],
    `Nothing was changed, because ${update.subject} would exceed the size limit while it has both its old and its new Deny statements.`,
    'Change this policy in a run of its own, and then apply the whole file.',
  );
}
