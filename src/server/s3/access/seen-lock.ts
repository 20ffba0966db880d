/** Reading an object reveals its retention and legal hold only to users who have permission to get them. */
import type { Permission } from './permission.js';

const HEADERS: readonly (readonly [action: string, headers: readonly string[]])[] = [
  ['GetObjectRetention', ['x-amz-object-lock-mode', 'x-amz-object-lock-retain-until-date']],
  ['GetObjectLegalHold', ['x-amz-object-lock-legal-hold']],
];

/** Removes the object lock headers that the requester may not see. */
export async function hideLock({ may }: Permission, headers: Record<string, string>): Promise<void> {
  for (const [action, names] of HEADERS) {
    if (!names.some((name) => name in headers) || (await may(action))) continue;
    for (const name of names) delete headers[name];
  }
}
