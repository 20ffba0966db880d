/** The host names of websites. The operator lists them, so no user can claim the console's by creating a bucket. */

/**
 * The bucket that a Host header names: `BUCKET.DOMAIN`, or a domain itself for the bucket with that full name. Empty for
 * any other host.
 */
export function websiteBucket(host: string | undefined, domains: readonly string[]): string {
  const name = /^([a-z\d.-]*[a-z\d])\.?(?::\d{1,5})?$/.exec(host?.toLowerCase() ?? '')?.[1] ?? '';
  if (domains.includes(name)) return name.includes('.') ? name : '';
  const longest = Math.max(0, ...domains.filter((domain) => name.endsWith(`.${domain}`)).map(({ length }) => length));
  return longest === 0 ? '' : name.slice(0, -longest - 1);
}
