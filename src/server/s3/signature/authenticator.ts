/**
 * Checks the signature of a request to an API other than S3, such as the admin API. The result has the requester, the
 * request's path and query (`target`), and its body.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../../shared/base/index.js';
import { clientOf } from '../../../shared/net/index.js';
import type { AccessResult } from '../../../shared/policy/index.js';
import type { Authority, Requester } from '../../iam/index.js';
import { AuthorizationContext } from '../access/context.js';
import type { RequestDetails } from '../access/request-keys.js';
import { S3Error } from '../errors.js';
import { authenticate, hasQuerySignature, sessionToken } from './auth.js';
import { payloadKind, RequestBody } from '../request/body.js';
import { refuseRepeatedHeaders } from '../request/headers.js';
import { parseTarget, type RequestTarget } from '../request/query.js';
import { SigningKeys } from './sigv4/signing-key.js';
import { identityLookup, withSignerLookup } from './signer.js';

/**
 * A policy action of the admin or KMS API. S3 actions are authorized elsewhere, because bucket policies apply to them.
 */
export type ServerAction = `${'admin' | 'kms'}:${string}`;

export interface SignedRequest {
  readonly who: Requester;
  /** The secret key that signed the request; admin clients encrypt bodies with it. */
  readonly secretKey: string;
  readonly target: RequestTarget;
  readonly body: RequestBody;
  /**
   * Authenticates the credentials again, so that `who` and `evaluate` reflect changes since the request began. Throws
   * if the credentials were revoked.
   */
  refresh(): void;
  /**
   * Evaluates the requester's policies for an action. `wanted.bucket` names the bucket or KMS key that the action
   * applies to, if there is one.
   */
  evaluate(
    action: ServerAction,
    wanted?: { readonly bucket?: string; readonly details?: RequestDetails | undefined },
  ): AccessResult;
  /** Whether the requester may perform an action on the access keys of their own user. */
  mayManageOwnKeys(action: ServerAction): boolean;
}

/**
 * Returns a function that authenticates one request. The function accepts a signature for any region, including the
 * empty region that MinIO's admin clients use. It throws S3Errors and the errors of `Authority`.
 * Presigned URLs are refused. Applications presign paths that their users choose, so a user who chose the path of an
 * admin call could otherwise make that call with the application's permissions.
 */
export function createAuthenticator(
  authority: Authority,
  clock: Clock,
): (message: IncomingMessage, response: ServerResponse) => Promise<SignedRequest> {
  const keys = new SigningKeys();
  const check = (message: IncomingMessage, response: ServerResponse): SignedRequest => {
    const target = parseTarget(message.url ?? '/');
    const raw = { message, method: message.method ?? '', target };
    refuseRepeatedHeaders(raw);
    if (hasQuerySignature(raw))
      throw new S3Error('AccessDenied', 'This API accepts no presigned URL; sign with the Authorization header.');
    const lookup = identityLookup(authority);
    const verified = authenticate(raw, { nowMs: clock.now(), region: '', keys, lookup });
    const { accessKey, secretKey } = verified.identity;
    const token = sessionToken(raw);
    let who = authority.requester(accessKey, token, clientOf(message));
    let context = new AuthorizationContext(raw, who, clock);
    return {
      get who() {
        return who;
      },
      refresh() {
        who = authority.confirm(who, secretKey, token);
        context = new AuthorizationContext(raw, who, clock);
      },
      secretKey,
      target,
      body: new RequestBody(message, response, payloadKind(verified)),
      evaluate: (action, { bucket = '', details } = {}) =>
        context.evaluate(
          action,
          (conditionValues) => authority.evaluate(who, { action, bucket, key: '', conditionValues }),
          details,
        ),
      mayManageOwnKeys: (action) =>
        context.evaluate(action, (conditionValues) => ({
          decision: authority.mayManageOwnKeys(who, { action, bucket: '', key: '', conditionValues })
            ? 'allowed'
            : 'denied',
        })).decision === 'allowed',
    };
  };
  return (message, response) => withSignerLookup(authority, () => check(message, response));
}
