/** Records the permission checks of one admin call, and repeats them whenever the call is about to have an effect. */
import { denial, type S3Error, type SignedRequest } from '../s3/index.js';
import type { AuthorizeOptions } from './context.js';

/** The interval at which `watch` repeats the checks, so that a long-running call notices revoked access. */
const CHECK_MS = 1000;

export class CallAuthorization {
  /** One check for each permission that the call required. Each returns an error if it is no longer granted. */
  readonly #demands: (() => S3Error | undefined)[] = [];

  /** @param resource the bucket or KMS key that the actions apply to */
  constructor(
    private readonly signed: SignedRequest,
    private readonly family: 'admin' | 'kms',
    private readonly resource: string | undefined,
  ) {}

  demand(actions: readonly string[], { unlessDenied = false, details }: AuthorizeOptions = {}): void {
    const wanted = { details, ...(this.resource !== undefined && { bucket: this.resource }) };
    this.#require(() => this.#refusal(actions, unlessDenied, wanted));
  }

  demandForKeysOf(user: string | undefined, action: string): void {
    const { signed } = this;
    this.#require(() =>
      user === signed.who.user && signed.mayManageOwnKeys(`admin:${action}`)
        ? undefined
        : this.#refusal([action], false, {}),
    );
  }

  /** Throws unless the credentials are still valid and everything that was demanded is still granted. */
  confirm(): void {
    this.signed.refresh();
    for (const refusal of this.#demands) throwIf(refusal());
  }

  /** Calls `onRevoked` soon after `confirm` begins to fail. Returns the function that stops watching. */
  watch(onRevoked: (reason: unknown) => void): () => void {
    const timer = setInterval(() => {
      try {
        this.confirm();
      } catch (error) {
        onRevoked(error);
      }
    }, CHECK_MS).unref();
    return () => clearInterval(timer);
  }

  #refusal(
    actions: readonly string[],
    unlessDenied: boolean,
    wanted: Parameters<SignedRequest['evaluate']>[1],
  ): S3Error | undefined {
    const results = actions.map((name) => {
      const action = `${this.family}:${name}` as const;
      return { action, ...this.signed.evaluate(action, wanted) };
    });
    if (!unlessDenied && results.some(({ decision }) => decision === 'allowed')) return undefined;
    const refused = results.find(({ decision }) => decision === 'denied');
    const shown = unlessDenied ? refused : (refused ?? results[0] ?? { action: 'The call', decision: 'open' });
    return shown && denial(shown, shown.action, wanted?.bucket);
  }

  #require(refusal: () => S3Error | undefined): void {
    throwIf(refusal());
    this.#demands.push(refusal);
  }
}

function throwIf(error: S3Error | undefined): void {
  if (error !== undefined) throw error;
}
