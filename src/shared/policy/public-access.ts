/** What a bucket policy opens to anonymous users, in one word. */
import { matchesWildcard } from '../base/index.js';
import { ACTION_NAMES } from './actions.js';
import { isPublic, type Policy } from './policy.js';

/** Classifies the Allow statements for anonymous users. Conditions and Deny statements are ignored. */
export function publicAccess({ statements }: Policy): 'none' | 'read' | 'write' | 'read-write' {
  const open = statements.filter((statement) => isPublic({ statements: [statement] }));
  const allowed = [...ACTION_NAMES]
    .map((action) => action.toLowerCase())
    .filter((action) => action.startsWith('s3:'))
    .filter((action) =>
      open.some(
        ({ foldedActions, notActions }) =>
          foldedActions.some((pattern) => matchesWildcard(pattern, action)) === (notActions.length === 0),
      ),
    );
  const reads = allowed.filter((action) => /^s3:(?:get|list|head)/.test(action));
  if (reads.length === allowed.length) return allowed.length === 0 ? 'none' : 'read';
  return reads.length === 0 ? 'write' : 'read-write';
}
