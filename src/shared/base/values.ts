/** Small functions on plain values. */

export function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group === undefined) groups.set(keyOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

/** A JSON object, as opposed to an array or null. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** `1 drive`, `2 drives`. */
export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/**
 * Replaces `{name}` with the value of `name`, and `{count|file|files}` with the value of `count` and the singular or
 * plural noun: `1 file`, `2 files`.
 */
export function fillPattern(
  pattern: string,
  valueOf: (name: string) => string | number,
  numberText: (value: number) => string = String,
): string {
  return pattern.replace(/\{(\w+)(?:\|([^|}]*)\|([^}]*))?\}/g, (_, name: string, one?: string, many?: string) => {
    const value = valueOf(name);
    const shown = typeof value === 'number' ? numberText(value) : value;
    return one === undefined ? shown : `${shown} ${value === 1 ? one : (many ?? '')}`;
  });
}

/** Percent-decodes the text; returns it unchanged if it is not valid percent-encoding. */
export function tryDecodeUri(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Returns undefined if the text is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns the value of `key`, after storing the result of `create` if there is none. */
export function getOrInsert<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => NoInfer<V>,
): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = create()));
  return value;
}

/** The origin of an HTTP or HTTPS URL that has no credentials, path or query; undefined for any other text. */
export function httpOrigin(text: string): string | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  return url && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/` ? url.origin : undefined;
}

/** Groups the consecutive entries that have the same key, such as the versions in a listing. */
export async function* groupByKey<T extends { readonly key: string }>(
  entries: AsyncIterable<T>,
): AsyncGenerator<[T, ...T[]], void> {
  let group: [T, ...T[]] | undefined;
  for await (const entry of entries) {
    if (group?.[0].key === entry.key) group.push(entry);
    else {
      if (group !== undefined) yield group;
      group = [entry];
    }
  }
  if (group !== undefined) yield group;
}
