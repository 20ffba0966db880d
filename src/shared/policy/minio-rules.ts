/** Whether a statement names an action and a resource, by MinIO's rules. */
import { matchesWildcard, type StepBudget } from '../base/index.js';
import { pathOfRequest, type AccessRequest } from './access-request.js';
import type { Statement } from './policy.js';
import type { Resource } from './resources.js';
import { matchesPattern, substituted, type Matching } from './variables.js';

export function namesAction({ actions, notActions }: Statement, action: string, budget: StepBudget): boolean {
  // Permission to read versions includes the latest version.
  const covers = (pattern: string): boolean =>
    matchesWildcard(pattern, action, budget) || (pattern === 's3:GetObjectVersion' && action === 's3:GetObject');
  return actions.length > 0 ? actions.some(covers) : !notActions.some(covers);
}

/**
 * True if the statement covers the request's resource. MinIO ignores the resources of a statement that has an admin
 * action, an STS action or the action `*`; `family` is then `admin` or `sts`.
 */
export function namesResource(statement: Statement, request: AccessRequest, matching: Matching): boolean {
  const { family, resources, notResources, principals } = statement;
  if (family === 'admin' || family === 'sts') return true;
  const name = request.action.startsWith('admin:')
    ? '/'
    : principals !== undefined && request.key === ''
      ? request.bucket
      : pathOfRequest(request);
  if (family === 'kms' && (name === '/' || resources.length === 0)) return true;
  const withoutSlash = name.length > 1 && name.endsWith('/') ? name.slice(0, -1) : undefined;
  const isNamed = ({ pattern }: Resource): boolean =>
    matchesPattern(pattern, name, matching) ||
    (withoutSlash !== undefined && !/[*?]/.test(pattern) && substituted(pattern, matching) === withoutSlash);
  return (resources.length === 0 || resources.some(isNamed)) && !notResources.some(isNamed);
}
