/**
 * Every function that deletes or replaces something requires a `Consent`, so a control that does not ask the user fails
 * to compile. The confirmation dialog (`ui/confirm.tsx`) passes one to the action that the user has confirmed.
 */
declare const brand: unique symbol;

export interface Consent {
  readonly [brand]: true;
}

/** The consent for a change that needs no confirmation. The reason is for the reader of the calling code. */
export const harmless = (_reason: string): Consent => ({}) as Consent;
