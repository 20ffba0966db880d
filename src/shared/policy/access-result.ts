/** A decision with its reason, for the policy simulator, traces and the audit log. */
import { shortened } from '../base/index.js';
import type { Decision } from './access-request.js';
import type { Condition } from './conditions.js';
import type { Policy, Statement } from './policy.js';

/** Why a decision was made, if no statement made it. */
const CAUSES = {
  root: 'the root user is not subject to policies',
  unmatched: 'no policy of the requester allows it',
  anonymous: 'no bucket policy allows it for anonymous requests',
  session: 'the policy of the access key or session does not allow it',
  'no-policy': 'the requester has no policy',
  suspended: 'the user, or one of their groups, is disabled',
  lost: 'a policy, policy attachment or group of the requester is lost',
  credentials: 'the credentials are disabled or have expired',
  'public-access-block': "the bucket's public access block (RestrictPublicBuckets) forbids anonymous requests",
} as const;

export interface AccessResult {
  readonly decision: Decision;
  /** undefined if `by` made the decision. */
  readonly cause?: keyof typeof CAUSES;
  /** The statement that made the decision, or an Allow that would apply but for the condition `unmet`. */
  readonly by?: { readonly policy: Policy; readonly statement: Statement; readonly unmet?: Condition };
  /**
   * Only with the cause `lost`, which means that a stored policy, policy attachment or group is missing from the drives
   * or cannot be decrypted: the path of that document below `config/iam/`.
   */
  readonly lost?: string;
}

export const ROOT_RESULT: AccessResult = { decision: 'allowed', cause: 'root' };

/**
 * True if a Deny statement applies, or if a lost document (see `lost`) may have held one. False if the request only
 * lacks an Allow.
 */
export const isExplicitDenial = ({ by, cause }: AccessResult): boolean =>
  by?.statement.isDeny === true || cause === 'lost';

/** The error message for a request that is denied because a policy, attachment or group is lost. */
export function lostDocumentMessage(path: string): string {
  const [, policy] = /^policies\/(.*)\/policy\.json$/.exec(path) ?? [];
  const [, group] = /^groups\/(.*)\/members\.json$/.exec(path) ?? [];
  const [subject, command] =
    policy !== undefined
      ? [`The policy ${JSON.stringify(policy)} of this user`, 'policy create']
      : group !== undefined
        ? [`The group ${JSON.stringify(group)}, to which this user may belong,`, 'group add']
        : ['A policy attachment of this user', 'policy attach'];
  return (
    `${subject} is lost from the drives or cannot be decrypted, so all requests are denied. An administrator can ` +
    `start the server with the KMS key that encrypted it, restore it with "mts admin ${command}", or ` +
    `accept its loss with "mts cluster losses --acknowledge ALIAS/.minio.sys/config/iam/${path}".`
  );
}

export interface CitedStatement {
  /** `policy` for a named policy, `session` for that of an access key or session, or `bucket`. */
  readonly kind: string;
  /** The name of the policy, access key or bucket. */
  readonly name: string;
  /** The position in `Statement`, from 0. */
  readonly position: number;
  readonly document: unknown;
}

export function citedStatement({ by }: AccessResult): CitedStatement | undefined {
  const source = by?.policy.sources?.get(by.statement);
  return source && by?.policy.origin && { ...by.policy.origin, ...source };
}

function placeOf(result: AccessResult): string {
  const cited = citedStatement(result);
  if (cited === undefined) return 'a statement';
  const owner =
    { policy: 'the policy', session: 'the policy of the access key' }[cited.kind] ?? 'the policy of the bucket';
  return `Statement[${cited.position}] of ${owner} ${JSON.stringify(cited.name)}`;
}

/**
 * Explains a decision in one sentence.
 * @param resource `BUCKET/KEY`, or empty for an action on the server
 */
export function explain(result: AccessResult, action: string, resource: string): string {
  const { decision, cause, by } = result;
  const subject = `${action}${resource && ` on ${resource}`} is ${decision === 'allowed' ? 'allowed' : 'denied'}`;
  if (cause === undefined) return `${subject} by ${placeOf(result)}.`;
  const [operator, key = ''] = by?.unmet?.source ?? [];
  const hint = operator && `; ${placeOf(result)} would, but its condition ${operator} on ${shortened(key)} is not met`;
  return `${subject}: ${CAUSES[cause]}${hint ?? ''}.`;
}
