/**
 * The host names of websites. Only the domains that the operator lists count, so that no user can take over another
 * host name, such as the console's, by creating a bucket with that name.
 */
import { S3Error } from '../errors.js';
import { parseTarget, type RequestTarget } from '../request/query.js';

/**
 * The bucket that a Host header names. `BUCKET.DOMAIN` names BUCKET. A host that is itself one of `domains` and
 * contains a dot, such as `example.com`, names the bucket `example.com`. Empty for any other host.
 */
export function websiteBucket(host: string | undefined, domains: readonly string[]): string {
  const name = /^([a-z\d.-]*[a-z\d])\.?(?::\d{1,5})?$/.exec(host?.toLowerCase() ?? '')?.[1] ?? '';
  if (domains.includes(name)) return name.includes('.') ? name : '';
  const longest = Math.max(0, ...domains.filter((domain) => name.endsWith(`.${domain}`)).map(({ length }) => length));
  return longest === 0 ? '' : name.slice(0, -longest - 1);
}

/** The query belongs to the page's scripts, so it is never decoded. @throws S3Error NoSuchBucket, BadRequest */
export function websiteTarget(url: string, host: string | undefined, domains: readonly string[]): RequestTarget {
  const bucket = websiteBucket(host, domains);
  if (bucket === '')
    throw new S3Error('NoSuchBucket', `No website has this host name. Sites are served at BUCKET.${domains[0]}.`);
  const [path = '', rawQuery = ''] = url.split(/\?(.*)/s);
  return { ...parseTarget(path, bucket), rawQuery };
}
