/** Requests and permissions for tests of authorization without a server. */
import type { Requester } from '../../../../src/server/iam/index.js';
import { evaluate as evaluatePolicies } from '../../../../src/shared/policy/decide.js';
import type { Decision } from '../../../../src/shared/policy/index.js';
import { parseStoredPolicy } from '../../../../src/shared/policy/policy.js';
import { OWNER, type Permission } from '../../../../src/server/s3/access/permission.js';
import { parseTarget } from '../../../../src/server/s3/request/query.js';
import type { RawRequest } from '../../../../src/server/s3/request/request.js';

const DENIED = evaluatePolicies(
  [parseStoredPolicy({ Statement: [{ Effect: 'Deny', Action: 's3:*', Resource: '*' }] })],
  { action: 's3:GetObject', bucket: 'b', key: 'k', conditionValues: () => undefined },
  'aws',
);

export const requestOf = (url: string, headers: Record<string, string> = {}): RawRequest =>
  ({
    method: 'GET',
    message: { headers, rawHeaders: [], socket: { remoteAddress: '203.0.113.9' } },
    target: parseTarget(url),
  }) as unknown as RawRequest;

export const requester = (changes: Partial<Requester> = {}): Requester =>
  ({ accessKey: 'key', user: 'ada', groups: [], claims: {}, isOwner: false, isRoot: false, ...changes }) as Requester;

/** `decisions` is keyed by action, or by `ACTION BUCKET/KEY`. Any other action is neither allowed nor denied. */
export function permissionOf(decisions: Readonly<Record<string, Decision>>) {
  const asked: Parameters<Permission['evaluate']>[] = [];
  const evaluate: Permission['evaluate'] = (...question) => {
    const [action, bucket, key] = question;
    asked.push(question);
    const decision = decisions[`${action} ${bucket}/${key}`] ?? decisions[action] ?? 'open';
    return Promise.resolve(decision === 'denied' ? DENIED : { decision });
  };
  const may: Permission['may'] = async (...question) => (await evaluate(...question)).decision === 'allowed';
  return { ...OWNER, evaluate, may, asked };
}
