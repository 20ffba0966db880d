/** The decisions that one admin call depends on. They are made again whenever the call is about to have an effect. */
import { S3Error, type SignedRequest } from '../s3/index.js';
import type { AuthorizeOptions } from './context.js';

/** How soon a call that is waiting notices a revocation. */
const CHECK_MS = 1000;

export class CallAuthorization {
  readonly #granted: (() => boolean)[] = [];

  /** @param resource the bucket or KMS key that the actions apply to */
  constructor(
    private readonly signed: SignedRequest,
    private readonly family: string,
    private readonly resource: string | undefined,
  ) {}

  demand(actions: readonly string[], { unlessDenied = false, details }: AuthorizeOptions = {}): void {
    const wanted = { details, ...(this.resource !== undefined && { bucket: this.resource }) };
    this.#require(() => this.#isGranted(actions, unlessDenied, wanted));
  }

  demandForKeysOf(user: string | undefined, action: string): void {
    const { signed } = this;
    this.#require(
      () =>
        (user === signed.who.user && signed.mayManageOwnKeys(`admin:${action}`)) ||
        this.#isGranted([action], false, {}),
    );
  }

  /** Throws unless the credentials are still valid and everything that was demanded is still granted. */
  confirm(): void {
    this.signed.refresh();
    if (!this.#granted.every((isGranted) => isGranted())) throw new S3Error('AccessDenied');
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

  #isGranted(
    actions: readonly string[],
    unlessDenied: boolean,
    wanted: Parameters<SignedRequest['decide']>[1],
  ): boolean {
    const decisions = actions.map((action) => this.signed.decide(`${this.family}:${action}`, wanted));
    return unlessDenied ? !decisions.includes('denied') : decisions.includes('allowed');
  }

  #require(isGranted: () => boolean): void {
    if (!isGranted()) throw new S3Error('AccessDenied');
    this.#granted.push(isGranted);
  }
}
