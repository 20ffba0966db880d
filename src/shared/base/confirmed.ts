declare const isConfirmed: unique symbol;

/** What the user has agreed to destroy. A destructive step requires it, and only the CLI's confirmation produces it. */
export type Confirmed<Subject> = Subject & { readonly [isConfirmed]: true };
