/** The clients for the server that is provisioned. */
import { errorMessage, UsageError } from '../base/index.js';
import { loadAdmin, loadIdentities, type Admin, type Identities, type S3 } from '../client/index.js';
import type { FieldPath } from './types.js';

/** The maximum number of requests in flight. */
export const CONCURRENCY = 8;

export interface Target {
  readonly s3: S3;
  readonly admin: Admin;
  readonly iam: Identities;
  /** The root user's name, if a server provisions itself. */
  readonly root: string | undefined;
}

export async function connect(s3: S3, root?: string): Promise<Target> {
  const [admin, identities] = await Promise.all([loadAdmin(), loadIdentities()]);
  // Admin requests with secrets are encrypted, by default with a key from the slow Argon2id. A server's requests to
  // itself never leave its memory, so the faster PBKDF2 is enough for them.
  const iam = new identities.Identities(s3, root === undefined ? undefined : 'pbkdf2-aes');
  return { s3, admin: new admin.Admin(s3), iam, root };
}

/** The refusal of one field of a provisioning file. A server that applies the file at startup skips that field. */
export class ChangeRefused extends UsageError {
  constructor(
    readonly place: FieldPath,
    message: string,
    hint?: string,
  ) {
    super(message, hint);
  }
}

/** Awaits a request, and prefixes the message of its error with "`what` failed". */
export const about = <T>(what: string, request: Promise<T>): Promise<T> =>
  request.catch((cause: unknown) => {
    throw new Error(`${what} failed: ${errorMessage(cause)}`, { cause });
  });
