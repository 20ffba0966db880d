declare const isConfirmed: unique symbol;

/**
 * What the user has agreed to destroy. A destructive function takes this type, and only the CLI's confirmation prompt
 * or flag produces it, so the compiler rejects a call that skips the confirmation.
 */
export type Confirmed<Subject> = Subject & { readonly [isConfirmed]: true };
