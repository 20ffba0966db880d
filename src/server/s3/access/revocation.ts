/** Ends a request in progress when its credentials or permissions are revoked. */
import type { Clock } from '../../../shared/base/index.js';
import type { Authority, Requester } from '../../iam/index.js';
import { S3Error } from '../errors.js';
import { actionsOf, type OperationName } from '../operations.js';
import type { RawRequest } from '../request/request.js';
import { sessionToken } from '../signature/auth.js';
import { neededFor } from './needed-actions.js';
import { requirePermissions, type Permission } from './permission.js';

/** How often the bucket policy is evaluated again during a transfer. */
const BUCKET_POLICY_CHECK_MS = 1000;

export interface WatchedRequest {
  readonly raw: RawRequest;
  readonly operation: OperationName;
  /** undefined for an anonymous request. */
  readonly signer: { readonly who: Requester; readonly secretKey: string } | undefined;
}

interface WatchTools {
  readonly authority: Authority;
  readonly clock: Clock;
  /** The permissions of a requester, with conditions that see the given time. */
  readonly permissionAt: (request: WatchedRequest, who: Requester | undefined, nowMs: number) => Permission;
}

/**
 * Watches one request. As in S3, a running transfer is not ended by the expiry of its credentials or by a date
 * condition. Both do end a subscription to bucket notifications, because it would otherwise never end.
 */
export class RevocationWatch {
  readonly #startedMs: number;
  readonly #isEndless: boolean;
  #checkedMs: number;
  #revision: number | undefined;

  constructor(
    private readonly tools: WatchTools,
    private readonly request: WatchedRequest,
  ) {
    this.#checkedMs = this.#startedMs = tools.clock.now();
    this.#isEndless = request.operation.startsWith('Listen');
    this.#revision = request.signer && tools.authority.revision;
  }

  /** Passes the stream through. Once the request is no longer authorized, it throws instead of yielding more. */
  guard<T>(stream: AsyncIterable<T>): AsyncIterable<T> {
    return {
      [Symbol.asyncIterator]: () => {
        const source = stream[Symbol.asyncIterator]();
        const close = (): Promise<IteratorResult<T>> =>
          source.return?.() ?? Promise.resolve({ done: true, value: undefined });
        const confirmed = async (step: IteratorResult<T>): Promise<IteratorResult<T>> => {
          try {
            await this.confirm();
            return step;
          } catch (error) {
            await close();
            throw error;
          }
        };
        return { next: () => source.next().then((step) => (this.#isDue() ? confirmed(step) : step)), return: close };
      },
    };
  }

  /** Authorizes the request again. Throws AccessDenied, or an IAM error if the credentials are no longer valid. */
  async confirm(): Promise<void> {
    const { authority, clock, permissionAt } = this.tools;
    const { raw, operation, signer } = this.request;
    this.#checkedMs = clock.now();
    this.#revision = signer && authority.revision;
    let who = signer?.who;
    if (signer !== undefined && (this.#isEndless || (signer.who.expiresMs ?? Infinity) > this.#checkedMs))
      who = authority.confirm(signer.who, signer.secretKey, sessionToken(raw));
    // A handler that does its own authorization still uses the session policy from the start of the request, so any
    // change of that policy must end the request.
    if (actionsOf(operation).length === 0 && who?.claims['sessionPolicy'] !== signer?.who.claims['sessionPolicy'])
      throw new S3Error('AccessDenied', 'The policy of the access key changed during the request.');
    const permission = permissionAt(this.request, who, this.#isEndless ? this.#checkedMs : this.#startedMs);
    await requirePermissions(permission, neededFor(raw, operation));
  }

  #isDue(): boolean {
    const { authority, clock } = this.tools;
    if (this.#isEndless || clock.now() - this.#checkedMs >= BUCKET_POLICY_CHECK_MS) return true;
    return this.#revision !== undefined && this.#revision !== authority.revision;
  }
}
