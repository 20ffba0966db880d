/** Validates a job's prefixes. A prefix that no key can have is refused, because the job would silently do nothing. */
import { checkKey, trimKey } from '../../s3/index.js';
import { SchemaError } from '../../../shared/encoding/index.js';

/**
 * Returns the prefixes sorted and without overlaps, or `['']` (the whole bucket) if none is given. As on MinIO, leading
 * slashes are ignored. Throws SchemaError.
 */
export function sourcePrefixes(given: readonly string[] = []): string[] {
  const distinct: string[] = [];
  for (const prefix of given.length > 0 ? given.map(usable).sort() : [''])
    if (distinct.length === 0 || !prefix.startsWith(distinct.at(-1) ?? '')) distinct.push(prefix);
  return distinct;
}

/** The result is empty, or ends with a slash. Throws SchemaError. */
export function targetPrefix(given = ''): string {
  const names = given.split('/').filter((name) => name !== '');
  return usable(names.map((name) => `${name}/`).join(''));
}

function usable(given: string): string {
  const prefix = trimKey(given);
  try {
    // A prefix may end in `.` although a key may not: `logs/.` matches `logs/.cache`. Append a character to check it.
    checkKey(prefix.endsWith('.') || prefix === '' ? `${prefix}x` : prefix);
    return prefix;
  } catch {
    const problem = 'it is too long, or has an empty, "." or ".." segment';
    throw new SchemaError(`no key can begin with ${JSON.stringify(given.slice(0, 100))}: ${problem}`, ['prefix']);
  }
}
