/** The most frequent value, for example among drives that disagree. In a tie, the value that occurs first wins. */
export function mostFrequent<T>(values: readonly T[], keyOf: (value: T) => unknown = (value) => value): T | undefined {
  const found = new Map<unknown, { readonly value: T; count: number }>();
  for (const value of values) {
    const same = found.get(keyOf(value));
    if (same === undefined) found.set(keyOf(value), { value, count: 1 });
    else same.count += 1;
  }
  return [...found.values()].sort((a, b) => b.count - a.count)[0]?.value;
}
