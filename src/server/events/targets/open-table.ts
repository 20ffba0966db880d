/** Opens a target's table, creating it if it is missing. */

interface Attempts<T> {
  /** Rejects if the table is missing or incompatible. */
  readonly look: () => Promise<T>;
  readonly isMissing: (error: unknown) => boolean;
  readonly create: () => Promise<unknown>;
}

/** Returns the result of `look`. */
export async function openTable<T>({ look, isMissing, create }: Attempts<T>): Promise<T> {
  try {
    return await look();
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  const refusal = await create().then(
    () => undefined,
    (error: unknown) => error,
  );
  // Look again even if the creation failed, because another node may have created the table first.
  return look().catch((error: unknown) => {
    throw refusal ?? error;
  });
}
