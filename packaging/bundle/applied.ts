/** Fails the build if a rewrite has changed nothing, for example because an upgrade has renamed its file. */

export type Rewrite<A extends unknown[] = []> = (text: string, ...options: A) => string;

const unapplied = new Set<string>();

export function mustApply<A extends unknown[]>(rewrite: Rewrite<A>, name = rewrite.name): Rewrite<A> {
  unapplied.add(name);
  return (text, ...options) => {
    const result = rewrite(text, ...options);
    if (result !== text) unapplied.delete(name);
    return result;
  };
}

/** Call it after all bundles are built. */
export function requireAllApplied(): void {
  if (unapplied.size > 0)
    throw new Error(`These rewrites changed nothing; update or remove them: ${[...unapplied].join(', ')}.`);
}
