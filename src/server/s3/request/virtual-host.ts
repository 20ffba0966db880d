/**
 * Virtual-hosted-style requests (`photos.s3.example.com/cat.jpg`), which many clients send by default. The server
 * recognizes them only for the domains in MINIO_DOMAIN.
 */

/** The bucket in a Host header that ends with one of the domains; empty for a path-style request. */
export function bucketOfHost(host: string | undefined, domains: readonly string[]): string {
  if (domains.length === 0 || host === undefined) return '';
  const name = host.replace(/:\d+$/, '').toLowerCase();
  const domain = domains.find((candidate) => name.endsWith(`.${candidate}`));
  const bucket = domain === undefined ? '' : name.slice(0, -domain.length - 1);
  // On Kubernetes, `minio.DOMAIN` is the service itself. No bucket can have that name.
  return bucket === 'minio' ? '' : bucket;
}
