/** `If-None-Match: *` turns a call that creates or replaces a user, group or policy into one that only creates. */
import type { AdminRequest } from '../context.js';
import { AdminError } from '../errors.js';

/** Call it inside the callback of `changes.make`, which holds the IAM lock. Throws XMinioAdminEntityExists. */
export function refuseExisting({ message }: AdminRequest, exists: boolean, subject: string): void {
  if (exists && message.headers['if-none-match'] === '*')
    throw new AdminError('XMinioAdminEntityExists', `${subject} already exists. Choose a different name.`);
}
