/** Reads a caught value, which may be anything. It has no imports, so the console can use it too. */

export const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** For logging unexpected errors. */
export const errorStack = (error: unknown): string => (error instanceof Error && error.stack) || errorMessage(error);

export const toError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)));

/** The `code` of a system or library error, such as `ENOENT`; empty if it has none. */
export function errorCode(error: unknown): string {
  const code = (error as { readonly code?: unknown } | null | undefined)?.code;
  return typeof code === 'string' ? code : '';
}

export const isErrno = (error: unknown, ...codes: readonly string[]): boolean => codes.includes(errorCode(error));
