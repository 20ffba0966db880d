/**
 * Functions that delete or replace data require a `Consent` argument, so code that forgets to ask the user fails to
 * compile. The confirmation dialog (`ui/confirm.tsx`) passes a `Consent` to the action that the user has confirmed.
 */
declare const brand: unique symbol;

export interface Consent {
  readonly [brand]: true;
}

/** A `Consent` for a change that needs no confirmation. `_reason` is unused; it documents at the call site why. */
export const harmless = (_reason: string): Consent => ({}) as Consent;
